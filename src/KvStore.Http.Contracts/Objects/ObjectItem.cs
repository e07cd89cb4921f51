using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Objects;

/// <summary>An item of an object. It has only the fields of its object's type.</summary>
internal sealed record ObjectItem
{
    /// <summary>In a stream.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Id { get; init; }

    /// <summary>In an array. It is text, because it can exceed the integers of JSON.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Index { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TextOrBytes? Field { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TextOrBytes? Member { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TextOrBytes? Value { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MemberScore? Score { get; init; }

    /// <summary>In a stream.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<EntryField>? Fields { get; init; }

    public sealed record EntryField(TextOrBytes Field, TextOrBytes Value);
}
