namespace KvStore.DynamoDb.Tables.Values;

/// <summary>
/// A key of a table or index, as the payloads of its values. They are normalized, and sort as DynamoDB sorts the values.
/// <paramref name="Sort"/> is empty if the schema has no sort key.
/// </summary>
internal readonly record struct ItemKey(ReadOnlyMemory<byte> Partition, ReadOnlyMemory<byte> Sort)
{
    /// <summary>The encoded attributes of a sort key that precede <see cref="Sort"/>, if it has several.</summary>
    public ReadOnlyMemory<byte> SortPrefix { get; init; }

    public bool Equals(ItemKey other) =>
        Partition.Span.SequenceEqual(other.Partition.Span) && Sort.Span.SequenceEqual(other.Sort.Span)
        && SortPrefix.Span.SequenceEqual(other.SortPrefix.Span);

    public override int GetHashCode() => HashCode.Combine(ValueEncoding.Hash(Partition.Span), ValueEncoding.Hash(Sort.Span));
}
