using System.Text;
using System.Text.Json.Serialization;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Http.Contracts.Objects;

/// <summary>An item of an object. It has only the fields of its object's type.</summary>
internal record ObjectItem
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

    public static ObjectItem Of(Member member, ObjectType type) => type switch
    {
        ObjectType.Hash => new ObjectItem { Field = new(member.Name), Value = new(member.Value) },
        ObjectType.List => new ObjectItem { Value = new(member.Value) },
        ObjectType.Set => new ObjectItem { Member = new(member.Name) },
        ObjectType.Array => new ObjectItem { Index = ArrayCells.TextOf(ArrayCells.IndexOf(member)), Value = new(member.Value) },
        ObjectType.Stream => new ObjectItem
        {
            Id = Encoding.ASCII.GetString(member.Name.Span),
            Fields = [.. StreamPages.FieldsOf(member).Chunk(2).Select(FieldOf)],
        },
        _ => new ObjectItem { Member = new(member.Name), Score = new(member.Score) },
    };

    private static EntryField FieldOf(ReadOnlyMemory<byte>[] pair) => new(new(pair[0]), new(pair[1]));

    public sealed record EntryField(TextOrBytes Field, TextOrBytes Value);
}
