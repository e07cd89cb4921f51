using KvStore.Core.Objects;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Ports.Keys;

/// <summary>
/// An error for a client: what happened, whether anything changed, and what to do. Codes: <c>BUSY</c> and <c>TRYAGAIN</c> mean
/// certainly not applied, <c>UNKNOWN</c> possibly applied, and <c>ERR</c> an invalid request.
/// </summary>
internal sealed record Problem(string Code, string Text)
{
    /// <summary>The code of a request that the account may not make.</summary>
    public const string NoPermission = "NOPERM";

    /// <summary>The key's actual type, if the problem is a type mismatch and the type is known.</summary>
    public ObjectType? Type { get; init; }

    /// <summary>What has happened, without what follows from it for a single key.</summary>
    public string Cause => Text.Split(';')[0].Split(". ")[0];

    public static Problem Wrong(string text) => new("ERR", text);

    /// <summary>Returns the problem for a login's refusal, or null if there is none.</summary>
    public static Problem? Denied(string? refusal) => refusal is null ? null : new(NoPermission, refusal);

    /// <summary>Returns the problem for a value request on a key that holds an object.</summary>
    public static Problem NoValue(ObjectType? type) => new(ObjectCalls.WrongType, ObjectTypes.NoValue(type)) { Type = type };

    public override string ToString() => $"{Code} {Text}";
}
