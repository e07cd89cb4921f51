using System.Buffers.Binary;

namespace KvStore.Core.Objects;

/// <summary>
/// Generates the cell names that order a list's elements. A name is an integer, an optional fraction, and random bytes that keep
/// it unique across a network partition. No name ends in zero, so there is always room between two, and no element is ever
/// renamed.
/// </summary>
internal static class ListPosition
{
    private const int Whole = sizeof(ulong);
    private const ulong Middle = 1UL << 63;

    public static bool IsValid(ReadOnlySpan<byte> name) => name is { Length: > Whole } and [> 0 and < 255, .., not 0];

    /// <summary>Returns the name for an index in a list that is written from its start.</summary>
    public static byte[] Of(long index, ulong random) => Make(Middle + (ulong)index, [], random);

    /// <summary>Returns a name between two neighbors; an empty neighbor means the end of the list.</summary>
    public static byte[] Between(ReadOnlySpan<byte> low, ReadOnlySpan<byte> high, ulong random)
    {
        if (low.IsEmpty) return Make(high.IsEmpty ? Middle : WholeOf(high) - 1, [], random);
        if (high.IsEmpty) return Make(WholeOf(low) + 1, [], random);
        var (fraction, isBounded) = (new List<byte>(), WholeOf(low) == WholeOf(high));
        for (var i = Whole; ; i++)
        {
            var (from, to) = (i < low.Length ? low[i] : 0, isBounded ? high[i] : 256);
            fraction.Add((byte)((from + to) / 2));
            if (to - from > 1) return Make(WholeOf(low), [.. fraction], random);
            isBounded &= from == to;
        }
    }

    private static ulong WholeOf(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadUInt64BigEndian(name);

    private static byte[] Make(ulong whole, ReadOnlySpan<byte> fraction, ulong random)
    {
        var name = new byte[Whole + fraction.Length + sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(name, whole);
        fraction.CopyTo(name.AsSpan(Whole));
        BinaryPrimitives.WriteUInt64BigEndian(name.AsSpan(Whole + fraction.Length), (random << 1) | 1);
        return name;
    }
}
