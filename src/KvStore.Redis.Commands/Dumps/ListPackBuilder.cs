using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>Encodes what <see cref="PackedEncodings.ListPack"/> decodes. One owner; not thread-safe.</summary>
internal sealed class ListPackBuilder
{
    private const int HeaderBytes = sizeof(int) + sizeof(ushort);

    private readonly ArrayBufferWriter<byte> _entries = new();

    public int Count { get; private set; }

    public void Add(long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        if (number is >= 0 and < 0x80) Add(bytes[..1], []);
        else if (number is >= short.MinValue and <= short.MaxValue) Add([0xF1], bytes[..sizeof(short)]);
        else if (number is >= int.MinValue and <= int.MaxValue) Add([0xF3], bytes[..sizeof(int)]);
        else Add([0xF4], bytes);
    }

    public void Add(ReadOnlySpan<byte> text)
    {
        Span<byte> length = [0xF0, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(length[1..], text.Length);
        if (text.Length < 0x40) Add([(byte)(0x80 | length[1])], text);
        else if (text.Length < 0x1000) Add([(byte)(0xE0 | length[2]), length[1]], text);
        else Add(length, text);
    }

    public byte[] ToArray()
    {
        byte[] packed = [.. new byte[HeaderBytes], .. _entries.WrittenSpan, 0xFF];
        BinaryPrimitives.WriteInt32LittleEndian(packed, packed.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(packed.AsSpan(sizeof(int)), (ushort)Math.Min(Count, ushort.MaxValue));
        return packed;
    }

    private void Add(ReadOnlySpan<byte> encoding, ReadOnlySpan<byte> content)
    {
        _entries.Write(encoding);
        _entries.Write(content);
        // The entry's size follows, seven bits a byte, for reading backward. All bytes but the first have the high bit set.
        var size = encoding.Length + content.Length;
        var first = BitOperations.Log2((uint)size) / 7 * 7;
        for (var shift = first; shift >= 0; shift -= 7)
            _entries.Write([(byte)(size >> shift & 0x7F | (shift < first ? 0x80 : 0))]);
        Count++;
    }
}
