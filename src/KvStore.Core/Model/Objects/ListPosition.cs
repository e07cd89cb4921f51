using System.Buffers.Binary;

namespace KvStore.Core.Objects;

/// <summary>
/// Generates the cell names that order a list's elements. A name is an integer, an optional fraction, and random bytes that keep
/// it unique across a network partition. No name ends in zero, so there is always room between two, and no element is ever
/// renamed.
/// </summary>
internal static class ListPosition
{
    private const int IntegerSize = sizeof(ulong);
    private const ulong Middle = 1UL << 63;

    public static bool IsValid(ReadOnlySpan<byte> name) => name is { Length: > IntegerSize } and [> 0 and < 255, .., not 0];

    /// <summary>Returns the name for an index in a list that is written from its start.</summary>
    public static byte[] Of(long index, ulong random) => Make(Middle + (ulong)index, [], random);

    /// <summary>Returns a name between two neighbors; an empty neighbor means the end of the list.</summary>
    public static byte[] Between(ReadOnlySpan<byte> low, ReadOnlySpan<byte> high, ulong random)
    {
        if (low.IsEmpty) return Make(high.IsEmpty ? Middle : IntegerOf(high) - 1, [], random);
        if (high.IsEmpty) return Make(IntegerOf(low) + 1, [], random);
        var fraction = new List<byte>();
        var isBounded = IntegerOf(low) == IntegerOf(high);
        for (var i = IntegerSize; ; i++)
        {
            var from = i < low.Length ? low[i] : 0;
            var to = isBounded ? high[i] : 256;
            fraction.Add((byte)((from + to) / 2));
            if (to - from > 1) return Make(IntegerOf(low), [.. fraction], random);
            isBounded &= from == to;
        }
    }

    private static ulong IntegerOf(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadUInt64BigEndian(name);

    private static byte[] Make(ulong integer, ReadOnlySpan<byte> fraction, ulong random)
    {
        var name = new byte[IntegerSize + fraction.Length + sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(name, integer);
        fraction.CopyTo(name.AsSpan(IntegerSize));
        BinaryPrimitives.WriteUInt64BigEndian(name.AsSpan(IntegerSize + fraction.Length), (random << 1) | 1);
        return name;
    }
}
