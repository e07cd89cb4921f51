using System.Globalization;
using System.Numerics;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// A position on the ring: the <see cref="StableHash"/> of <c>bucket, 0x00, key</c>. A bucket name contains no zero byte, so this
/// input is unambiguous. The highest bits select one of the Q equal partitions. For placements that colocate keys, the 14 bits of
/// the <see cref="HashSlot"/> precede the hash. Q has at most 12 bits, so a slot is always within one partition.
/// </summary>
internal readonly record struct Token(ulong Value) : IComparable<Token>
{
    /// <summary>Returns an object's token under the given placement.</summary>
    public static Token Of(BucketKey name, KeyPlacement placement) => placement switch
    {
        KeyPlacement.Tag => InSlot(HashSlot.Of(name.Key.Span), name),
        KeyPlacement.Together => InSlot(HashSlot.Of(name.Bucket), name),
        _ => Of(name),
    };

    /// <summary>
    /// Returns an object's token under placement by key. Hash trees use this token in every bucket, because it spreads keys over
    /// the leaves even if they share a slot.
    /// </summary>
    public static Token Of(BucketKey name)
    {
        var bucket = name.Bucket.Value;
        Span<byte> bytes = stackalloc byte[bucket.Length + 1 + name.Key.Length];
        if (bucket == "default") "default"u8.CopyTo(bytes);
        else
            for (var i = 0; i < bucket.Length; i++) bytes[i] = (byte)bucket[i];
        bytes[bucket.Length] = 0;
        name.Key.Span.CopyTo(bytes[(bucket.Length + 1)..]);
        return new Token(StableHash.Of(bytes));
    }

    /// <summary>The partition among <paramref name="partitionCount"/> (a power of two) that contains this position.</summary>
    public PartitionId PartitionOf(int partitionCount) =>
        new((int)(Value >> (64 - BitOperations.Log2((uint)partitionCount))));

    public int CompareTo(Token other) => Value.CompareTo(other.Value);

    public static bool operator <(Token a, Token b) => a.Value < b.Value;

    public static bool operator >(Token a, Token b) => a.Value > b.Value;

    public static bool operator <=(Token a, Token b) => a.Value <= b.Value;

    public static bool operator >=(Token a, Token b) => a.Value >= b.Value;

    public override string ToString() => Value.ToString("x16", CultureInfo.InvariantCulture);

    private static Token InSlot(int slot, BucketKey name) =>
        new(HashSlot.StartOf(slot).Value | (Of(name).Value >> HashSlot.Bits));
}
