using System.Buffers.Binary;
using KvStore.Commands.Codecs;
using KvStore.Commands.Objects;

namespace KvStore.Commands.Dumps;

/// <summary>Reads the numbers and strings of a <see cref="Payload"/>. Whatever is wrong is a <see cref="RefusedException"/>. Not thread-safe.</summary>
internal sealed class PayloadReader(ReadOnlyMemory<byte> bytes, Work? work = null)
{
    private ReadOnlyMemory<byte> _rest = bytes;
    private long _expanded;

    public int Left => _rest.Length;

    public bool IsAtEnd => _rest.IsEmpty;

    public static RefusedException Damaged() => new("Bad data format");

    public ReadOnlyMemory<byte> Take(long count)
    {
        if (count < 0 || count > _rest.Length) throw Damaged();
        var taken = _rest[..(int)count];
        _rest = _rest[taken.Length..];
        return taken;
    }

    public byte Byte() => Take(1).Span[0];

    /// <summary>With a sign, and the lowest byte first.</summary>
    public long Number(int size)
    {
        var number = 0L;
        foreach (var next in Take(size).Span) number = number >>> 8 | (long)next << 56;
        return number >> (64 - 8 * size);
    }

    /// <summary>A <see cref="Number"/> that stands for its digits.</summary>
    public ReadOnlyMemory<byte> Digits(int size) => Words.OfInteger(Number(size));

    public int Length() => Length(Byte());

    public int Length(byte first) => first switch
    {
        < 0x40 => first,
        < 0x80 => (first & 0x3F) << 8 | Byte(),
        0x80 when BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)).Span) is >= 0 and var length => length,
        _ => throw Damaged(),
    };

    public ReadOnlyMemory<byte> Text() => Byte() switch
    {
        >= 0xC0 and <= 0xC2 and var first => Digits(1 << (first - 0xC0)),
        0xC3 => Expand(compressed: Length(), length: Length()),
        var first => Take(Length(first)),
    };

    /// <summary>LZF: runs of bytes as they are, and references to what is expanded already.</summary>
    private byte[] Expand(int compressed, int length)
    {
        if ((_expanded += length) > CommandLimits.MaxTogether) throw new RefusedException(NewMembers.TooMany);
        work?.Spend(length / 4);
        var (input, output, done) = (new PayloadReader(Take(compressed)), new byte[length], 0);
        while (!input.IsAtEnd)
        {
            var (high, low) = int.DivRem(input.Byte(), 32);
            if (high == 0)
            {
                done += input.Take(low + 1).Span.TryCopyTo(output.AsSpan(done)) ? low + 1 : throw Damaged();
                continue;
            }
            var (end, back) = (done + 2 + high + (high == 7 ? input.Byte() : 0), (low << 8) + input.Byte() + 1);
            if (back > done || end > length) throw Damaged();
            for (; done < end; done++) output[done] = output[done - back];
        }
        return done == length ? output : throw Damaged();
    }
}
