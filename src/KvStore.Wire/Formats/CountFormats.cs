using KvStore.Core.Buckets;
using KvStore.Core.Counting;
using KvStore.Core.SizeLimits;

namespace KvStore.Wire.Formats;

/// <summary>Messages that count keys and their uses: numbers 104, 105, 182 and 194.</summary>
internal static class CountFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ReplicaProtocol.CountReplica>(
            104,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Bucket(message.Bucket);
                writer.Flag(message.IsEstimate);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.Bucket(), reader.Flag())),
        new MessageFormat<ReplicaProtocol.ReplicaCounted>(
            105,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Number((ulong)message.Tally.Keys);
                writer.Number((ulong)message.Tally.Bytes);
                writer.Number((ulong)message.Tally.Expiring);
                writer.Number(message.Tally.Names);
                writer.Number(message.Vacant.Bits);
            },
            static (ref WireReader reader) =>
                new(reader.Node(), new KeyTotals(Sum(ref reader), Sum(ref reader), Sum(ref reader), reader.Number()))
                {
                    Vacant = new DatabaseSet((ushort)(reader.HasMore ? reader.Number(ushort.MaxValue) : 0)),
                }),
        new MessageFormat<BatchProtocol.KeysUsed>(
            182,
            static (writer, message) =>
            {
                writer.Bucket(message.Bucket);
                writer.List(message.Hashes, static (target, hash) => target.Number(hash));
            },
            static (ref WireReader reader) =>
                new(reader.Bucket(), reader.List(UnseenReads.MaxKeys, 1, static (ref WireReader source) => source.Number()))),
        new MessageFormat<BatchProtocol.LimitCrossed>(
            194,
            static (writer, message) => writer.Bucket(message.Bucket),
            static (ref WireReader reader) => new(reader.Bucket())),
    ];

    private static long Sum(ref WireReader reader) => (long)reader.Number(long.MaxValue);
}
