using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.Core.Changes;
using KvStore.Core.Objects;
using KvStore.Http.Contracts.Objects;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Http.Contracts.Changes;

/// <summary>An event of a change feed. It has only the fields that apply to it.</summary>
/// <param name="Event">reset, value, members, deleted or snapshot-done.</param>
internal sealed record ChangeEvent(string Event)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TextOrBytes? Key { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Type { get; init; }

    /// <summary>The latest value of a string.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TextOrBytes? Value { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Expires { get; init; }

    /// <summary>All concurrent values, the latest last, if there are several.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Sibling>? Siblings { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Item>? Items { get; init; }

    /// <summary>The names of the fields or members that were removed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<TextOrBytes>? Removed { get; init; }

    /// <inheritdoc cref="FeedItem.HasMore"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool More { get; init; }

    public static ChangeEvent Of(FeedItem item)
    {
        var change = new ChangeEvent(JsonNamingPolicy.KebabCaseLower.ConvertName(item.Kind.ToString()))
        {
            Key = item.Key.IsNone ? null : new TextOrBytes(item.Key.Memory),
        };
        if (item.Kind is not (FeedEventKind.Value or FeedEventKind.Members)) return change;
        change = change with { Type = item.Type.Name(), Expires = ApiTime.Of(item.ExpiresAt) };
        return item.Type == ObjectType.Bytes ? WithValues(change, item) : WithItems(change, item);
    }

    private static ChangeEvent WithValues(ChangeEvent change, FeedItem item)
    {
        List<Sibling> all =
            [.. item.Values.Select(value => new Sibling(new TextOrBytes(value.Bytes), ApiTime.Of(value.ExpiresAt)))];
        return change with { Value = all[^1].Value, Siblings = all.Count > 1 ? all : null };
    }

    private static ChangeEvent WithItems(ChangeEvent change, FeedItem item) => change with
    {
        Items = [.. VisibleMembers.Of(item.Type, item.Members).Select(member => Item.From(member, item.Type))],
        Removed = item.Kind == FeedEventKind.Members ? [.. item.Removed.Select(static name => new TextOrBytes(name))] : null,
        More = item.HasMore,
    };

    public sealed record Sibling(TextOrBytes Value, string? Expires);

    public sealed record Item : ObjectItem
    {
        public Item()
        {
        }

        private Item(ObjectItem item)
            : base(item)
        {
        }

        /// <summary>Of a hash's field.</summary>
        [JsonPropertyOrder(1)]
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Expires { get; init; }

        /// <summary>In a list: hexadecimal digits by whose alphabetical order the elements are sorted.</summary>
        [JsonPropertyOrder(1)]
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Position { get; init; }

        public static Item From(Member member, ObjectType type) => new(Of(member, type))
        {
            Expires = ApiTime.Of(member.ExpiresAt),
            Position = type == ObjectType.List ? Convert.ToHexStringLower(member.Name.Span) : null,
        };
    }
}
