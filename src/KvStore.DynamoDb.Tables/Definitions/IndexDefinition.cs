using System.Text;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Definitions;

/// <summary>A local or global secondary index. Its id is unique in its table, is never reused, and is not 0.</summary>
internal sealed record IndexDefinition(uint Id, string Name, bool IsGlobal, KeySchema Key, ProjectionType Projection)
{
    /// <summary>The further attributes of <see cref="ProjectionType.Include"/>.</summary>
    public IReadOnlyList<string> NonKeyAttributes { get; init; } = [];

    public IndexStatus Status { get; init; } = IndexStatus.Active;

    /// <summary>Settings that are only stored and echoed, such as throughput: JSON texts by name.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>Returns the names of the attributes that an entry holds; null if it holds all.</summary>
    public List<ReadOnlyMemory<byte>>? ProjectedNames(KeySchema tableKey) => Projection == ProjectionType.All
        ? null
        : [
            .. tableKey.Parts.Concat(Key.Parts).Select(part => part.Attribute.Utf8Name),
            .. NonKeyAttributes.Select(name => Encoding.UTF8.GetBytes(name).AsMemory()),
        ];

    /// <summary>Returns an item's key in the index and its projected attributes; null if it is not in the index.</summary>
    public (ItemKey Key, Item Attributes)? EntryOf(Item? item, KeySchema tableKey) =>
        item is not null && Key.KeyOf(item) is { } key
            ? (key, ProjectedNames(tableKey) is { } names ? item.Only(names) : item)
            : null;
}

/// <summary>The values are part of the stored format.</summary>
internal enum ProjectionType : byte
{
    All = 0,
    KeysOnly = 1,
    Include = 2,
}

/// <summary>The values are part of the stored format.</summary>
internal enum IndexStatus : byte
{
    /// <summary>Writes maintain the index and the backfill runs, but it cannot be read yet.</summary>
    Creating = 0,
    Active = 1,
    Deleting = 2,
}
