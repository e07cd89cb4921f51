using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Counting;

/// <summary>
/// The totals of a bucket in one partition, as stored with each change. See <c>total</c> in docs/internals/formats/node-data.md.
/// </summary>
/// <param name="CreatedAt">The bucket's creation epoch.</param>
/// <param name="AsOf">The totals omit the keys that had expired at this time.</param>
/// <param name="Total">The totals.</param>
internal readonly record struct CountRecord(RingEpoch CreatedAt, long AsOf, KeyTotals Total)
{
    private const byte Format = 1;
    private const int Numbers = 7;

    /// <summary>Returns null if the bytes are not such a record.</summary>
    public static CountRecord? Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes is not [Format, .. var rest]) return null;
        Span<ulong> numbers = stackalloc ulong[Numbers];
        foreach (ref var number in numbers)
        {
            if (!ClockCodec.TryReadVarint(ref rest, out number)) return null;
        }
        if (!rest.IsEmpty || numbers[0] > uint.MaxValue || numbers[2..^1].ContainsAnyExceptInRange(0UL, long.MaxValue - 1UL))
            return null;
        return new CountRecord(
            new RingEpoch((uint)numbers[0], numbers[1]), (long)numbers[2],
            new KeyTotals((long)numbers[3], (long)numbers[4], (long)numbers[5], numbers[6]));
    }

    /// <summary>Returns the count. The times at which its keys expire are not known.</summary>
    public KeyCount ToCount() => new(AsOf) { Total = Total, Horizon = Total.Expiring == 0 ? long.MaxValue : AsOf + 1 };

    public byte[] ToBytes()
    {
        ReadOnlySpan<ulong> numbers =
        [
            CreatedAt.Generation, CreatedAt.Number, (ulong)AsOf, (ulong)Total.Keys, (ulong)Total.Bytes, (ulong)Total.Expiring,
            Total.Names,
        ];
        Span<byte> bytes = stackalloc byte[1 + (Numbers * ClockCodec.MaxVarint)];
        bytes[0] = Format;
        var length = 1;
        foreach (var number in numbers) length += ClockCodec.WriteVarint(bytes[length..], number);
        return bytes[..length].ToArray();
    }
}
