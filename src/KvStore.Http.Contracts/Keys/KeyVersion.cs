using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Http.Contracts.Keys;

/// <summary>One version of a key on one node, in an <see cref="ExplainResponse"/>.</summary>
internal sealed record KeyVersion
{
    public required string Dot { get; init; }

    /// <summary>The slot that the member has applied. Only a strong key has this field.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? Slot { get; init; }

    public required bool Deleted { get; init; }

    /// <summary>The type of an object's head record, <c>total</c> in a counter, and null for a string.</summary>
    public required string? Type { get; init; }

    public required long? Cells { get; init; }

    /// <summary>The sum that one node has added to a counter. A strong key does not have this field.</summary>
    public string? Added { get; init; }

    public required long Bytes { get; init; }

    public required string Hash { get; init; }

    /// <summary>Null unless it is a short text.</summary>
    public required string? Value { get; init; }

    public required string? Written { get; init; }

    public required string? Expires { get; init; }

    /// <summary>No attribute can write a field as null in some values, and omit it in others.</summary>
    public static void OmitAddedOfStrongKeys(JsonTypeInfo type)
    {
        if (type.Type != typeof(KeyVersion)) return;
        var added = type.Properties.Single(property => property.Name == ApiJson.NameOf(nameof(Added)));
        added.ShouldSerialize = (version, _) => ((KeyVersion)version).Slot is null;
    }
}
