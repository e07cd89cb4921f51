using System.Buffers.Binary;
using KvStore.Storage.Format;

namespace KvStore.Storage.Images;

/// <summary>
/// A part of an image other than a table: its length, its checksum and its bytes. An instance collects one from the stream. Not
/// thread-safe.
/// </summary>
internal sealed class ImageFrame
{
    internal const int MaxBytes = 64 << 20;
    private const int HeaderSize = 2 * sizeof(uint);

    private readonly byte[] _header = new byte[HeaderSize];
    private byte[]? _body;
    private int _filled;

    /// <summary>The verified bytes, once all have arrived.</summary>
    internal byte[]? Bytes { get; private set; }

    internal static byte[] Encode(ReadOnlySpan<byte> bytes)
    {
        var frame = new byte[HeaderSize + bytes.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, bytes.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(sizeof(uint)), Checksum(bytes));
        bytes.CopyTo(frame.AsSpan(HeaderSize));
        return frame;
    }

    /// <summary>Takes the next bytes of the stream, and returns how many belong to this frame.</summary>
    /// <exception cref="InvalidDataException">The frame is damaged.</exception>
    internal int Take(ReadOnlySpan<byte> bytes)
    {
        byte[] target = _body ?? _header;
        int taken = Math.Min(bytes.Length, target.Length - _filled);
        bytes[..taken].CopyTo(target.AsSpan(_filled));
        _filled += taken;
        if (_body is null && _filled == HeaderSize)
        {
            uint length = BinaryPrimitives.ReadUInt32LittleEndian(_header);
            if (length > MaxBytes)
                throw new InvalidDataException($"a frame has {length} bytes, and {MaxBytes} are allowed");
            _body = new byte[length];
            _filled = 0;
        }

        if (_body is null || _filled < _body.Length)
            return taken;
        if (Checksum(_body) != BinaryPrimitives.ReadUInt32LittleEndian(_header.AsSpan(sizeof(uint))))
            throw new InvalidDataException($"the checksum of a frame of {_body.Length} bytes does not match");
        Bytes = _body;
        return taken;
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes) => Crc32C.Mask(Crc32C.Of(bytes));
}
