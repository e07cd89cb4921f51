using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Counting;

/// <summary>Encodes a partition's counts for a clean stop. See <c>counts</c> in docs/internals/formats/node-data.md.</summary>
internal static class MaintainedCountsCodec
{
    private const byte Format = 1;
    private const int HeadSize = 9 * sizeof(long), MomentSize = 5 * sizeof(long);

    public static ReadOnlyMemory<byte> Write(IEnumerable<MaintainedCount> counts)
    {
        var target = new ArrayBufferWriter<byte>();
        target.Write([Format]);
        foreach (var kept in counts)
        {
            var name = kept.Bucket.Name.Value;
            var created = kept.Bucket.CreatedAt;
            var count = kept.Count;
            target.Write([(byte)name.Length]);
            Encoding.ASCII.GetBytes(name, target);
            Put(target, created.Generation, (long)created.Number, count.AsOf, count.Horizon, count.Moments.Count);
            Put(target, count.Total);
            foreach (var (moment, tally) in count.Moments)
            {
                Put(target, moment);
                Put(target, tally);
            }
        }

        return target.WrittenMemory;
    }

    /// <summary>Returns the counts of the buckets that still exist, or none if the record is invalid.</summary>
    public static IReadOnlyList<MaintainedCount> Read(ReadOnlySpan<byte> bytes, BucketCatalogue buckets)
    {
        if (bytes is not [Format, .. var rest])
            return [];
        var counts = new List<MaintainedCount>();
        while (rest is [var length, .. var named])
        {
            if (named.Length < length + HeadSize
                || !BucketName.TryCreate(Encoding.ASCII.GetString(named[..length]), out var name, out _))
                return [];
            rest = named[length..];
            var created = new RingEpoch((uint)Number(ref rest), (ulong)Number(ref rest));
            if (Count(ref rest) is not { } count)
                return [];
            if (buckets.Find(name) is { } bucket && bucket.CreatedAt == created)
                counts.Add(new MaintainedCount(bucket, count, isComplete: true));
        }

        return counts;
    }

    private static KeyCount? Count(ref ReadOnlySpan<byte> rest)
    {
        var count = new KeyCount(Number(ref rest)) { Horizon = Number(ref rest) };
        var moments = Number(ref rest);
        count.Total = Tally(ref rest);
        if (count.AsOf < 0 || count.AsOf >= count.Horizon || moments is < 0 or > KeyCount.MaxMoments
            || rest.Length < moments * MomentSize)
            return null;
        for (var i = 0; i < moments; i++)
            count.Moments[Number(ref rest)] = Tally(ref rest);
        return count;
    }

    private static KeyTotals Tally(ref ReadOnlySpan<byte> rest) =>
        new(Number(ref rest), Number(ref rest), Number(ref rest), (ulong)Number(ref rest));

    private static long Number(ref ReadOnlySpan<byte> rest)
    {
        var number = BinaryPrimitives.ReadInt64BigEndian(rest);
        rest = rest[sizeof(long)..];
        return number;
    }

    private static void Put(ArrayBufferWriter<byte> target, KeyTotals tally) =>
        Put(target, tally.Keys, tally.Bytes, tally.Expiring, (long)tally.Names);

    private static void Put(ArrayBufferWriter<byte> target, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            BinaryPrimitives.WriteInt64BigEndian(target.GetSpan(sizeof(long)), number);
            target.Advance(sizeof(long));
        }
    }
}
