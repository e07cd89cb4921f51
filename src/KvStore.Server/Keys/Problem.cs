using KvStore.Commands.Calls;
using KvStore.Core.Objects;

namespace KvStore.Server.Keys;

/// <summary>
/// Why a door's operation has no result, in words for its client: what happened, whether anything changed, what to do. Codes:
/// <c>BUSY</c> and <c>TRYAGAIN</c> surely not applied, <c>UNKNOWN</c> maybe applied, <c>ERR</c> wrong as it stands.
/// </summary>
public sealed record Problem(string Code, string Text)
{
    /// <summary>What the key holds, where that is the problem and is known.</summary>
    public ObjectType? Type { get; init; }

    public static Problem Wrong(string text) => new("ERR", text);

    /// <summary>A request for a value has met an object.</summary>
    public static Problem NoValue(ObjectType? type) => new(ObjectCalls.WrongType, ObjectTypes.NoValue(type)) { Type = type };

    public override string ToString() => $"{Code} {Text}";
}
