using System.Text;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Definitions;

/// <summary>The key attributes of a table or an index. Only a global index has keys of several attributes.</summary>
/// <param name="Partition">The first attribute of the partition key.</param>
/// <param name="Sort">The first attribute of the sort key, or null.</param>
internal sealed record KeySchema(KeyAttribute Partition, KeyAttribute? Sort)
{
    /// <summary>The most attributes in a partition key, and in a sort key.</summary>
    public const int MaxAttributes = 4;

    public bool IsMultiAttribute => MorePartition.Length + MoreSort.Length > 0;

    public KeyAttribute[] PartitionAttributes => [Partition, .. MorePartition];

    public KeyAttribute[] SortAttributes => Sort is null ? [] : [Sort, .. MoreSort];

    /// <summary>The attributes of the partition key, and then those of the sort key, each with the limit of its key.</summary>
    public (KeyAttribute Attribute, int MaxBytes)[] Parts
    {
        get
        {
            if (IsMultiAttribute) return [.. Keys.SelectMany(key => key.Attributes, (key, one) => (one, key.MaxBytes))];
            return Sort is null
                ? [(Partition, ItemLimits.PartitionKeyBytes)]
                : [(Partition, ItemLimits.PartitionKeyBytes), (Sort, ItemLimits.SortKeyBytes)];
        }
    }

    /// <summary>The partition key and the sort key, each with the limit on the total size of its values.</summary>
    public (KeyAttribute[] Attributes, int MaxBytes)[] Keys =>
        [(PartitionAttributes, ItemLimits.PartitionKeyBytes), (SortAttributes, ItemLimits.SortKeyBytes)];

    private KeyAttribute[] MorePartition { get; init; } = [];

    private KeyAttribute[] MoreSort { get; init; } = [];

    public static KeySchema Of(IReadOnlyList<KeyAttribute> partition, IReadOnlyList<KeyAttribute> sort) =>
        new(partition[0], sort.Count > 0 ? sort[0] : null)
        {
            MorePartition = [.. partition.Skip(1)], MoreSort = [.. sort.Skip(1)],
        };

    /// <summary>
    /// Returns null if a key attribute is missing, empty, too large or of another type. Such an item is not in the index.
    /// </summary>
    public ItemKey? KeyOf(Item item)
    {
        if (IsMultiAttribute)
        {
            return PayloadsIn(item, PartitionAttributes, ItemLimits.PartitionKeyBytes) is { } partitions
                && PayloadsIn(item, SortAttributes, ItemLimits.SortKeyBytes) is { } sorts
                    ? KeyEncoding.Combine(partitions, sorts)
                    : null;
        }
        if (Partition.PayloadIn(item, ItemLimits.PartitionKeyBytes) is not { } partition) return null;
        if (Sort is null) return new ItemKey(partition, default);
        return Sort.PayloadIn(item, ItemLimits.SortKeyBytes) is { } sort ? new ItemKey(partition, sort) : null;
    }

    public bool Equals(KeySchema? other) => other is not null && Parts.AsEnumerable().SequenceEqual(other.Parts);

    public override int GetHashCode() => HashCode.Combine(Partition, Sort);

    private static ReadOnlyMemory<byte>[]? PayloadsIn(Item item, KeyAttribute[] attributes, int maxBytes)
    {
        var payloads = new ReadOnlyMemory<byte>[attributes.Length];
        for (var i = 0; i < payloads.Length; i++)
        {
            if (attributes[i].PayloadIn(item, maxBytes) is not { } payload) return null;
            payloads[i] = payload;
            maxBytes -= payload.Length;
        }
        return payloads;
    }
}

/// <summary>An attribute that is part of a key. Its type is S, N or B.</summary>
internal sealed record KeyAttribute(string Name, AttributeType Type)
{
    public string Name { get; } = Name;

    public ReadOnlyMemory<byte> Utf8Name { get; } = Encoding.UTF8.GetBytes(Name);

    public AttributeValue? In(Item item) => item.Find(Utf8Name.Span);

    public ReadOnlyMemory<byte>? PayloadIn(Item item, int maxBytes)
    {
        if (In(item) is not { Payload.IsEmpty: false } value || value.Type != Type || value.Payload.Length > maxBytes)
            return null;
        return value.Payload;
    }

    public bool Equals(KeyAttribute? other) => other is not null && (Name, Type) == (other.Name, other.Type);

    public override int GetHashCode() => HashCode.Combine(Name, Type);
}
