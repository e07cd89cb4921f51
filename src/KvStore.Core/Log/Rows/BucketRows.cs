using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Rows;

/// <summary>
/// The keys of one strong bucket's rows in a partition. They begin with the bucket's name and the epoch of its creation, so a
/// bucket that is emptied or created again has no rows from that epoch on, and its old rows are one range. Immutable.
/// </summary>
internal sealed class BucketRows
{
    public const byte TotalsArea = 0x00, SortedArea = 0x05, TablesArea = 0x07, JournalTotalsArea = 0x08;

    private const byte KeyArea = 0x02;
    private const byte PageArea = 0x03;
    private const byte DueArea = 0x04;
    private const byte SortedRepliesArea = 0x06;
    private const byte RestoreFloorArea = 0x0F;
    private const int EpochSize = sizeof(uint) + sizeof(ulong);

    private readonly byte[] _prefix;

    public BucketRows(BucketDefinition bucket)
    {
        var name = bucket.Name.Value;
        Bucket = bucket;
        _prefix = new byte[1 + name.Length + 1 + EpochSize];
        _prefix[0] = RowKeys.BucketSpace;
        Encoding.ASCII.GetBytes(name, _prefix.AsSpan(1));
        BinaryPrimitives.WriteUInt32BigEndian(_prefix.AsSpan(^EpochSize), bucket.CreatedAt.Generation);
        BinaryPrimitives.WriteUInt64BigEndian(_prefix.AsSpan(^sizeof(ulong)), bucket.CreatedAt.Number);
    }

    public BucketDefinition Bucket { get; }

    public RowRange All => RowRange.WithPrefix(_prefix);

    /// <summary>The number and size of the bucket's keys.</summary>
    public byte[] Totals => [.. _prefix, TotalsArea];

    /// <summary>The number and size of the events and snapshots of the bucket's journal.</summary>
    public byte[] JournalTotals => [.. _prefix, JournalTotalsArea];

    /// <summary>The number above which the versions of the bucket's keys continue after a restore.</summary>
    public byte[] RestoreFloor => [.. _prefix, RestoreFloorArea];

    /// <summary>The due index: keys that expire, and tombstones, by the time at which they can be removed.</summary>
    public RowRange DueEntries => RowRange.WithPrefix([.. _prefix, DueArea]);

    public RowRange SortedRows => RowRange.WithPrefix([.. _prefix, SortedArea]);

    /// <summary>The common prefix of the rows of tables, which exist only in the <see cref="TableBucket"/>.</summary>
    public byte[] Tables => [.. _prefix, TablesArea];

    /// <summary>Returns the name of the bucket that a row belongs to, and the range of all its rows of that epoch.</summary>
    public static (string Name, RowRange Rows) OwnerOf(byte[] key)
    {
        var end = Array.IndexOf(key, (byte)0, 1);
        return (Encoding.ASCII.GetString(key, 1, end - 1), RowRange.WithPrefix(key[..(end + 1 + EpochSize)]));
    }

    /// <summary>
    /// Enumerates the buckets that have rows, without a ring. Only the name and the epoch of each definition are valid, so
    /// <see cref="Record"/> cannot be used.
    /// </summary>
    public static IEnumerable<BucketRows> In(IRowReader rows)
    {
        for (var rest = RowKeys.Buckets; rows.Scan(rest).FirstOrDefault().Key is { } first;)
        {
            var (name, (prefix, end)) = OwnerOf(first);
            rest = rest with { Begin = end };
            var epoch = new RingEpoch(
                BinaryPrimitives.ReadUInt32BigEndian(prefix.AsSpan(^EpochSize)),
                BinaryPrimitives.ReadUInt64BigEndian(prefix.AsSpan(^sizeof(ulong))));
            yield return new BucketRows(new BucketDefinition(
                BucketName.Create(name), epoch, BucketPolicy.Strong, Quorum.OfMajorities(1, sloppy: false), null));
        }
    }

    /// <summary>Returns a row's key from its area on; empty if the row belongs to no bucket.</summary>
    public static ReadOnlySpan<byte> WithinBucket(byte[] row) =>
        row is [RowKeys.BucketSpace, ..] ? row.AsSpan(Array.IndexOf(row, (byte)0, 1) + 1 + EpochSize) : [];

    /// <summary>Returns the key whose <see cref="Record"/> a row is, or null for any other row.</summary>
    public static BucketKey? KeyOfRecord(byte[] row)
    {
        if (row is not [RowKeys.BucketSpace, ..]) return null;
        var end = Array.IndexOf(row, (byte)0, 1);
        var area = end + 1 + EpochSize;
        return row.Length > area + 1 + sizeof(ulong) && row[area] == KeyArea
            ? new BucketKey(
                BucketName.Create(Encoding.ASCII.GetString(row, 1, end - 1)), Key.Create(row.AsMemory(area + 1 + sizeof(ulong))))
            : null;
    }

    /// <summary>The record of a key. Records are ordered by token, which is the order of SCAN.</summary>
    public byte[] Record(Key key) => Ordered(KeyArea, Bucket.TokenOf(key).Value, key.Span);

    public RowRange Records(Token from = default) => RowRange.WithPrefix([.. _prefix, KeyArea]) with
    {
        Begin = Ordered(KeyArea, from.Value, []),
    };

    public byte[] Due(long dueAt, Key key) => Ordered(DueArea, (ulong)dueAt, key.Span);

    public RowRange DueBy(long time) => DueEntries with { End = Ordered(DueArea, (ulong)time + 1, []) };

    /// <summary>Parses the key of a record or a due entry into its token or time, and its name.</summary>
    public (ulong Order, Key Key) ReadOrdered(byte[] row) =>
        (RowKeys.ReadNumber(row, _prefix.Length + 1), Key.Create(row.AsMemory(_prefix.Length + 1 + sizeof(ulong))));

    public byte[] Page(Key key, long page) => Scoped(PageArea, key, RowKeys.BigEndian((ulong)page));

    /// <summary>The row of a large string. It follows all page numbers, so no deletion of pages reaches it.</summary>
    public byte[] LargeString(Key key) => Page(key, -1);

    /// <summary>A sorted row of a partition key.</summary>
    public byte[] Sorted(Key partitionKey, ReadOnlySpan<byte> sortKey) => Scoped(SortedArea, partitionKey, sortKey);

    /// <summary>The sorted rows of the partition keys that have this length and this beginning.</summary>
    public RowRange SortedUnder(byte length, ReadOnlySpan<byte> start) =>
        RowRange.WithPrefix([.. _prefix, SortedArea, 0, length, .. start]);

    /// <summary>Parses the key of a row in <see cref="SortedRows"/>.</summary>
    public (Key PartitionKey, byte[] SortKey) ReadSorted(byte[] row)
    {
        var start = _prefix.Length + 3;
        var length = BinaryPrimitives.ReadUInt16BigEndian(row.AsSpan(_prefix.Length + 1));
        return (Key.Create(row.AsMemory(start, length)), row[(start + length)..]);
    }

    /// <summary>The recent replies of a partition key's sorted rows.</summary>
    public byte[] SortedReplies(Key partitionKey) => Scoped(SortedRepliesArea, partitionKey, []);

    private byte[] Ordered(byte area, ulong order, ReadOnlySpan<byte> name)
    {
        var key = new byte[_prefix.Length + 1 + sizeof(ulong) + name.Length];
        _prefix.CopyTo(key, 0);
        key[_prefix.Length] = area;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(_prefix.Length + 1), order);
        name.CopyTo(key.AsSpan(key.Length - name.Length));
        return key;
    }

    /// <summary>The key is length-prefixed, so the rows of different keys never interleave.</summary>
    private byte[] Scoped(byte area, Key key, ReadOnlySpan<byte> rest) =>
        [.. _prefix, area, (byte)(key.Length >> 8), (byte)(key.Length & 0xFF), .. key.Span, .. rest];
}
