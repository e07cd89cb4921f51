namespace KvStore.Redis.Commands.Bitmaps;

/// <summary>An integer within a string, with its most significant bit first.</summary>
/// <param name="Offset">The offset of its first bit.</param>
/// <param name="Width">The number of bits: up to 64 if it is signed, otherwise up to 63.</param>
/// <param name="IsSigned">Whether it is in two's complement.</param>
internal readonly record struct BitField(long Offset, int Width, bool IsSigned)
{
    public long LastOffset => Offset + Width - 1;

    public long Min => IsSigned ? -1L << (Width - 1) : 0;

    public long Max => ~(-1L << (IsSigned ? Width - 1 : Width));

    /// <summary>Parses a type such as <c>i16</c> or <c>u8</c>, and an offset: in bits, or in fields after a <c>#</c>.</summary>
    public static BitField Parse(ReadOnlyMemory<byte> type, ReadOnlyMemory<byte> offset)
    {
        var isSigned = type.Span.StartsWith((byte)'i');
        if (!(isSigned || type.Span.StartsWith((byte)'u')) || !ArgumentParser.TryInteger(type[1..], out var width)
            || width < 1 || width > (isSigned ? 64 : 63))
            throw new RefusedException(
                "Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
        return new BitField(
            offset.Span.StartsWith((byte)'#') ? Bits.OffsetOf(offset[1..], (int)width) : Bits.OffsetOf(offset),
            (int)width, isSigned);
    }

    /// <summary>Keeps the low bits of a number that fit in the field.</summary>
    public long Wrap(long value) => IsSigned ? value << (64 - Width) >> (64 - Width) : value & Max;

    public long Read(ReadOnlySpan<byte> bytes)
    {
        var value = 0L;
        for (var i = 0; i < Width; i++) value = value << 1 | (Bits.Get(bytes, Offset + i) ? 1L : 0L);
        return Wrap(value);
    }

    public void Write(Span<byte> bytes, long value)
    {
        for (var i = 0; i < Width; i++) Bits.Set(bytes, LastOffset - i, (value >> i & 1) != 0);
    }
}
