using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Definitions;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>
/// The part of a row's key that identifies an item or an index entry. A partition key has a length of two bytes, because its
/// order does not matter. An index's sort key is escaped and terminated, because the table's key follows it.
/// <para>Invariants: (1) different keys have different encodings; (2) the encodings with one partition key are adjacent, and
/// ordered by sort key; (3) no encoding is longer than <see cref="MaxBytes"/>.</para>
/// </summary>
internal static class KeyEncoding
{
    public const int MaxBytes =
        (2 * ItemLimits.PartitionKeyBytes) + (3 * ItemLimits.SortKeyBytes) + (4 * KeySchema.MaxAttributes) + 2;

    /// <summary>
    /// Returns the key with these payloads. With only the first of an index's sort attributes, it bounds a range of that index.
    /// </summary>
    public static ItemKey Combine(ReadOnlyMemory<byte>[] partition, ReadOnlyMemory<byte>[] sort)
    {
        byte[] joined = [], prefix = [];
        for (var i = 0; i < partition.Length - 1; i++) joined = [.. joined, .. LengthOf(partition[i]), .. partition[i].Span];
        for (var i = 0; i < sort.Length - 1; i++) prefix = [.. prefix, .. Escape(sort[i]).Span, 0, 0];
        joined = [.. joined, .. partition[^1].Span];
        return new ItemKey(joined, sort.Length > 0 ? sort[^1] : default) { SortPrefix = prefix };
    }

    public static byte[] OfItem(ItemKey key) => [.. LengthOf(key.Partition), .. key.Partition.Span, .. key.Sort.Span];

    public static byte[] OfIndexEntry(ItemKey indexKey, ItemKey tableKey) =>
        [.. LowerBound(indexKey, inIndex: true), 0, 0, .. OfItem(tableKey)];

    /// <summary>Returns the encodings whose sort key equals that of <paramref name="key"/>.</summary>
    public static RowRange EqualTo(ItemKey key, bool inIndex)
    {
        var begin = LowerBound(key, inIndex);
        return new RowRange(begin, inIndex ? [.. begin, 0, 1] : [.. begin, 0]);
    }

    /// <summary>Returns the encodings whose sort key begins with that of <paramref name="key"/>, which may be empty.</summary>
    public static RowRange BeginningWith(ItemKey key, bool inIndex) => RowRange.WithPrefix(LowerBound(key, inIndex));

    private static byte[] LowerBound(ItemKey key, bool inIndex) => inIndex
        ? [.. LengthOf(key.Partition), .. key.Partition.Span, .. key.SortPrefix.Span, .. Escape(key.Sort).Span]
        : OfItem(key);

    private static byte[] LengthOf(ReadOnlyMemory<byte> bytes) => [(byte)(bytes.Length >> 8), (byte)bytes.Length];

    /// <summary>Follows each zero byte with 0xFF, so that the terminator sorts before every continuation.</summary>
    private static ReadOnlyMemory<byte> Escape(ReadOnlyMemory<byte> bytes)
    {
        var zeros = bytes.Span.Count((byte)0);
        if (zeros == 0) return bytes;
        var escaped = new byte[bytes.Length + zeros];
        var length = 0;
        foreach (var part in bytes.Span)
        {
            escaped[length++] = part;
            if (part == 0) escaped[length++] = 0xFF;
        }
        return escaped;
    }
}
