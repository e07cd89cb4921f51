using System.Buffers;
using System.Buffers.Binary;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>Writes the numbers and strings of the RDB format, and hands them out in chunks. One owner; not thread-safe.</summary>
internal sealed class PayloadWriter
{
    public const int ChunkBytes = 64 * 1024;

    private readonly ArrayBufferWriter<byte> _bytes = new();

    public bool IsFull => _bytes.WrittenCount >= ChunkBytes;

    /// <summary>The checksum of the chunks that have been taken.</summary>
    public ulong Checksum { get; set; }

    public void Raw(params ReadOnlySpan<byte> bytes) => _bytes.Write(bytes);

    /// <summary>Writes 8 bytes, little-endian.</summary>
    public void Number(long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_bytes.GetSpan(sizeof(long)), number);
        _bytes.Advance(sizeof(long));
    }

    /// <summary>Writes a length or a counter. As in Redis, -1 becomes the highest unsigned number.</summary>
    public void Length(long length) => Unsigned(unchecked((ulong)length));

    public void Unsigned(ulong number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number is >= 0x40 and < 0x4000 ? number | 0x4000 : number);
        if (number >= 0x4000) Raw(number <= uint.MaxValue ? (byte)0x80 : (byte)0x81);
        Raw(number switch { < 0x40 => bytes[^1..], < 0x4000 => bytes[^2..], <= uint.MaxValue => bytes[^4..], _ => bytes });
    }

    public void Text(ReadOnlySpan<byte> text)
    {
        Length(text.Length);
        Raw(text);
    }

    /// <summary>Returns the bytes that were written since the last chunk. They are valid until the next write.</summary>
    public ReadOnlyMemory<byte> TakeChunk()
    {
        var chunk = _bytes.WrittenMemory;
        Checksum = Crc64.Append(Checksum, chunk.Span);
        _bytes.ResetWrittenCount();
        return chunk;
    }

    /// <summary>Returns the last chunk, which ends with the checksum.</summary>
    public ReadOnlyMemory<byte> TakeLastChunk()
    {
        Number(unchecked((long)Crc64.Append(Checksum, _bytes.WrittenSpan)));
        return TakeChunk();
    }
}
