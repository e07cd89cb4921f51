using System.Buffers.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// Names the records of <see cref="PreparedPart"/>s. A transaction has one record in each of its partitions. A <em>mark</em> is
/// that name followed by a round. Replicas report the marks of a key with every read.
/// </summary>
internal static class PartKeys
{
    private const byte Tag = (byte)'p';
    private const int RecordLength = 1 + 2 * sizeof(ulong);

    public static readonly BucketKey Prefix = new(TransactionKeys.Bucket, Key.Of($"{(char)Tag}"));

    public static bool IsRecord(BucketKey key) => Has(key, RecordLength);

    public static bool IsMark(BucketKey key) => Has(key, RecordLength + sizeof(int));

    public static BucketKey RecordOf(RequestId transaction) => RecordOf(MarkOf(transaction, round: 0));

    public static BucketKey RecordOf(BucketKey mark) => mark with { Key = Key.Create(mark.Key.Memory[..RecordLength]) };

    public static BucketKey MarkOf(RequestId transaction, int round)
    {
        var name = new byte[RecordLength + sizeof(int)];
        name[0] = Tag;
        BinaryPrimitives.WriteUInt64BigEndian(name.AsSpan(1), transaction.Session);
        BinaryPrimitives.WriteUInt64BigEndian(name.AsSpan(1 + sizeof(ulong)), transaction.Sequence);
        BinaryPrimitives.WriteInt32BigEndian(name.AsSpan(RecordLength), round);
        return new BucketKey(TransactionKeys.Bucket, Key.Create(name));
    }

    public static RequestId TransactionOf(BucketKey recordOrMark) => new(
        BinaryPrimitives.ReadUInt64BigEndian(recordOrMark.Key.Span[1..]),
        BinaryPrimitives.ReadUInt64BigEndian(recordOrMark.Key.Span[(1 + sizeof(ulong))..]));

    public static int RoundOf(BucketKey mark) => BinaryPrimitives.ReadInt32BigEndian(mark.Key.Span[RecordLength..]);

    private static bool Has(BucketKey key, int length) =>
        key.Key.Length == length && TransactionKeys.Contains(key) && key.Key.Span[0] == Tag;
}
