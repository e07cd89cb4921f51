using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;
using KvStore.Core.Identity;

namespace KvStore.Core.Causality;

/// <summary>
/// The canonical encoding of dots and version vectors: each value has exactly one. Input is untrusted, so every length is checked
/// against the remaining bytes before it is used.
/// <para>Varint: seven bits per byte, lowest first, in the shortest form only. Dot: node id (16 bytes, big-endian), incarnation
/// number (varint), counter (varint). Version vector: count (varint), then its entries in order.</para>
/// </summary>
internal static class ClockCodec
{
    /// <summary>The longest varint, in bytes.</summary>
    public const int MaxVarint = 10;

    /// <summary>The longest dot, in bytes.</summary>
    public const int MaxDot = NodeId.Size + 2 * MaxVarint;

    /// <summary>The shortest dot, in bytes.</summary>
    public const int MinDot = NodeId.Size + 2;

    /// <summary>A bound on the encoded size of a vector, in bytes.</summary>
    public static int MaxSize(VersionVector vector) => MaxVarint + vector.Count * MaxDot;

    /// <summary>Writes a varint; returns its length.</summary>
    public static int WriteVarint(Span<byte> target, ulong value)
    {
        var length = 0;
        for (; value >= 0x80; value >>= 7)
            target[length++] = (byte)(value | 0x80);
        target[length++] = (byte)value;
        return length;
    }

    /// <summary>
    /// Reads a varint and moves <paramref name="source"/> past it; false when it is cut short, too long or padded.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadVarint(ref ReadOnlySpan<byte> source, out ulong value)
    {
        if (source.IsEmpty || source[0] >= 0x80)
            return TryReadLongVarint(ref source, out value);
        value = source[0];
        source = source[1..];
        return true;
    }

    /// <summary>The first byte, if there is one, has its continuation bit.</summary>
    private static bool TryReadLongVarint(ref ReadOnlySpan<byte> source, out ulong value)
    {
        var bytes = source;
        if (bytes.Length < MaxVarint)
            return TryReadBytewise(ref source, out value);
        var high = bytes[1];
        if (high is > 0 and < 0x80)
        {
            value = (uint)((bytes[0] & 0x7F) | (high << 7));
            source = bytes[2..];
            return true;
        }

        // Ids and timestamps are long, so eight bytes are packed at once.
        var word = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
        var ends = ~word & 0x8080808080808080;
        var last = BitOperations.TrailingZeroCount(ends) >> 3;
        word &= (ends - 1) ^ ends;
        word = (word & 0x007F007F007F007F) | ((word & 0x7F007F007F007F00) >> 1);
        word = (word & 0x00003FFF00003FFF) | ((word & 0x3FFF00003FFF0000) >> 2);
        word = (word & 0x000000000FFFFFFF) | ((word >> 32) << 28);
        if (ends == 0)
        {
            // The ninth byte's continuation bit is the top bit, because the only valid tenth byte is 1.
            word |= (ulong)bytes[8] << 56;
            if ((long)word < 0 && bytes[++last] != 1)
                return TryReadBytewise(ref source, out value);
        }

        if (bytes[last] == 0)
            return TryReadBytewise(ref source, out value);
        value = word;
        source = bytes[(last + 1)..];
        return true;
    }

    /// <summary>Reads at the end of the input, and rejects invalid numbers.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool TryReadBytewise(ref ReadOnlySpan<byte> source, out ulong value)
    {
        var bytes = source;
        var number = 0UL;
        for (var i = 0; (uint)i < (uint)bytes.Length && i < MaxVarint; i++)
        {
            var part = bytes[i];
            number |= (ulong)(part & 0x7F) << (7 * i);
            if (part >= 0x80)
                continue;
            if (part == 0 || (i == MaxVarint - 1 && part > 1))
                break;
            value = number;
            source = bytes[(i + 1)..];
            return true;
        }

        value = 0;
        return false;
    }

    /// <summary>Writes a dot; returns its length.</summary>
    public static int Write(Span<byte> target, Dot dot)
    {
        dot.Incarnation.Node.Write(target);
        var length = NodeId.Size;
        length += WriteVarint(target[length..], dot.Incarnation.Tenure);
        return length + WriteVarint(target[length..], dot.Counter);
    }

    /// <summary>Reads a dot and moves past it; false if it is truncated or its counter is 0.</summary>
    public static bool TryReadDot(ref ReadOnlySpan<byte> source, out Dot dot)
    {
        dot = default;
        if (source.Length < MinDot)
            return false;
        var node = new NodeId(BinaryPrimitives.ReadUInt64BigEndian(source), BinaryPrimitives.ReadUInt64BigEndian(source[8..]));
        source = source[NodeId.Size..];
        if (!TryReadVarint(ref source, out var incarnation) || !TryReadVarint(ref source, out var counter) || counter == 0)
            return false;
        dot = new Dot(new Incarnation(node, incarnation), counter);
        return true;
    }

    /// <summary>Writes a vector; returns its length, at most <see cref="MaxSize"/>.</summary>
    public static int Write(Span<byte> target, VersionVector vector)
    {
        var length = WriteVarint(target, (ulong)vector.Count);
        foreach (var entry in vector.Entries)
            length += Write(target[length..], entry);
        return length;
    }

    /// <summary>Reads a vector and moves past it; false if it is truncated or unsorted, or its count exceeds the input.</summary>
    public static bool TryReadVector(ref ReadOnlySpan<byte> source, [NotNullWhen(true)] out VersionVector? vector)
    {
        vector = null;
        if (!TryReadVarint(ref source, out var count) || count > (ulong)(source.Length / MinDot))
            return false;
        if (count == 1)
        {
            vector = TryReadDot(ref source, out var only) ? VersionVector.Of(only) : null;
            return vector is not null;
        }

        var entries = new Dot[(int)count];
        for (var i = 0; i < entries.Length; i++)
        {
            if (!TryReadDot(ref source, out entries[i]) || (i > 0 && entries[i - 1].Incarnation >= entries[i].Incarnation))
                return false;
        }

        vector = VersionVector.Wrap(entries);
        return true;
    }
}
