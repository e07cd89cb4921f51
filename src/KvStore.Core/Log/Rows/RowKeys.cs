using System.Buffers.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Rows;

/// <summary>
/// The keys of the rows that belong to a partition as a whole. <see cref="BucketRows"/> has those of a bucket, and
/// docs/internals/formats/partition-log.md specifies both.
/// </summary>
internal static class RowKeys
{
    public const byte BucketSpace = 0x03;

    private const byte PartitionSpace = 0x00;
    private const byte OutboxSpace = 0x01;
    private const byte ReplySpace = 0x02;
    private const byte DecisionSpace = 0x04;

    /// <summary>The highest version of a strong key that was removed from the partition.</summary>
    public static readonly byte[] VersionFloor = [PartitionSpace, 0x01];

    /// <summary>The size of the outbox, and the numbers of its entries.</summary>
    public static readonly byte[] OutboxTotals = [PartitionSpace, 0x02];

    /// <summary>The number above which versions and offsets continue after a rewind.</summary>
    public static readonly byte[] RewindFloor = [PartitionSpace, 0x04];

    /// <summary>The progress of the journals that send their events to their indexes again.</summary>
    public static readonly RowRange Reindexes = RowRange.WithPrefix([PartitionSpace, 0x05]);

    /// <summary>The periods that have decisions of transactions.</summary>
    public static readonly byte[] DecisionPeriods = [PartitionSpace, 0x06];

    /// <summary>Exists only within a batch: see <see cref="PartitionLogs.ChangeNote"/>.</summary>
    public static readonly byte[] ChangeNote = [PartitionSpace, 0x07];

    public static readonly RowRange Decisions = RowRange.WithPrefix([DecisionSpace]);

    public static readonly RowRange Outbox = RowRange.WithPrefix([OutboxSpace]);

    public static readonly RowRange Replies = RowRange.WithPrefix([ReplySpace]);

    public static readonly RowRange Buckets = RowRange.WithPrefix([BucketSpace]);

    /// <summary>The last sequence number that this partition has applied from another partition's outbox.</summary>
    public static byte[] DeliveryMark(PartitionId source) => [PartitionSpace, 0x03, .. BigEndian((ulong)source.Value)[6..]];

    public static byte[] OutboxEntry(PartitionId destination, ulong sequence) =>
        [OutboxSpace, .. BigEndian((ulong)destination.Value)[6..], .. BigEndian(sequence)];

    /// <summary>A reply that is too long for its key's record. Replies are ordered by time, so old ones form a range.</summary>
    public static byte[] Reply(long recordedAt, RequestId request) =>
        [ReplySpace, .. BigEndian((ulong)recordedAt), .. BigEndian(request.Session), .. BigEndian(request.Sequence)];

    /// <summary>Decisions are ordered by the start of their transactions, so old ones form a range.</summary>
    public static byte[] Decision(long startedAt, RequestId transaction) =>
        [DecisionSpace, .. BigEndian((ulong)startedAt), .. BigEndian(transaction.Session), .. BigEndian(transaction.Sequence)];

    public static long ReadReplyTime(byte[] key) => (long)ReadNumber(key, 1);

    public static byte[] BigEndian(ulong value)
    {
        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, value);
        return bytes;
    }

    public static ulong ReadNumber(byte[] key, int offset) => BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(offset));
}
