namespace KvStore.Client;

/// <summary>The keys of a table, as the JSON names of its items' properties. Immutable.</summary>
/// <param name="PartitionKey">Items with the same value are stored together, and can be queried.</param>
/// <param name="SortKey">Orders those items; null if the partition key alone identifies an item.</param>
public sealed record TableSchema(string PartitionKey, string? SortKey = null)
{
    /// <summary>The global secondary indexes.</summary>
    public IReadOnlyList<TableIndex> Indexes { get; init; } = [];
}

/// <summary>A copy of a table's items under another key, which need not be unique. It omits items with a null key.</summary>
/// <param name="Name">The name by which a query selects it.</param>
/// <param name="PartitionKey">The property that a query looks up.</param>
/// <param name="SortKey">The property that orders the results; null for none.</param>
public sealed record TableIndex(string Name, string PartitionKey, string? SortKey = null);
