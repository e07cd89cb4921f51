namespace KvStore.Client;

/// <summary>The key of an item. Each part is converted to JSON as the item's property is.</summary>
/// <param name="Partition">The partition key.</param>
/// <param name="Sort">The sort key; null if the table has none.</param>
public readonly record struct TableKey(object Partition, object? Sort = null)
{
    /// <summary>Returns the key of an item in a table without a sort key.</summary>
    public static implicit operator TableKey(string partition) => new(partition);

    /// <summary>Returns the key of an item in a table without a sort key.</summary>
    public static implicit operator TableKey(long partition) => new(partition);

    /// <summary>Returns the key of an item in a table without a sort key.</summary>
    public static implicit operator TableKey(Guid partition) => new(partition);
}
