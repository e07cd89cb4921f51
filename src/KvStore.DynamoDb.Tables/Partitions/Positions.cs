using KvStore.Core.Binary;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// Places items and index entries. A position is the token of a partition key, followed by a <see cref="KeyEncoding"/>. The token
/// selects the partition, and positions are the order of a Scan.
/// </summary>
internal static class Positions
{
    /// <summary>Table ids stay below this bit.</summary>
    private const int IndexShift = 40;

    /// <summary>A local index has the tokens of its table, so its entries are in their items' partitions.</summary>
    public static Token TokenOf(ulong table, IndexDefinition? index, ReadOnlyMemory<byte> partitionKey) =>
        new(StableHash.Of(partitionKey.Span, table ^ (index is { IsGlobal: true } ? (ulong)index.Id << IndexShift : 0)));

    public static byte[] Of(Token token, ReadOnlySpan<byte> encodedKey) => [.. RowKeys.BigEndian(token.Value), .. encodedKey];

    public static byte[] OfItem(ulong table, ItemKey key) => Of(TokenOf(table, null, key.Partition), KeyEncoding.OfItem(key));

    public static byte[] OfEntry(ulong table, IndexDefinition index, ItemKey indexKey, ItemKey tableKey) =>
        Of(TokenOf(table, index, indexKey.Partition), KeyEncoding.OfIndexEntry(indexKey, tableKey));

    public static Token TokenIn(byte[] position) => new(RowKeys.ReadNumber(position, 0));

    /// <summary>Returns the positions of one of several equal ranges of tokens.</summary>
    public static RowRange OfSegment(int segment, int totalSegments)
    {
        // No key encoding begins with 0xFF.
        return new RowRange(Of(new((ulong)Start(segment)), []), Of(new((ulong)(Start(segment + 1) - 1)), [0xFF]));

        UInt128 Start(int number) => ((UInt128)(uint)number << 64) / (uint)totalSegments;
    }
}
