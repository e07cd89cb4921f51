using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace KvStore.Transport;

/// <summary>
/// Reads frames from a stream. A frame is a four-byte little-endian length followed by that many bytes.
/// <para>Used by one reader at a time. Each frame gets its own array, and a large frame is read directly into it.</para>
/// <para>Invariant: the buffer requested for an announced frame is at most <see cref="Trusted"/> bytes, or twice the bytes
/// received for it.</para>
/// </summary>
/// <param name="stream">The source stream.</param>
/// <param name="greatest">The maximum frame length.</param>
/// <param name="rent">Returns a new or pooled array of at least the given length.</param>
internal sealed class FrameReader(Stream stream, int greatest, Func<int, byte[]> rent)
{
    public const int PrefixBytes = 4;

    /// <summary>Larger than almost every frame: a batch between nodes has 256 KiB.</summary>
    private const int Trusted = 512 << 10;

    private readonly byte[] _buffer = new byte[32 << 10];
    private int _start, _end;
    private byte[]? _large;
    private int _largeLength, _largeFilled;

    /// <summary>The maximum frame length.</summary>
    public int Greatest { get; set; } = greatest;

    /// <summary>The length of a large frame that is incomplete; otherwise 0.</summary>
    public int ArrivingBytes => _large is null ? 0 : _largeLength;

    /// <summary>Supplies the bytes that were read from the stream before this reader was created.</summary>
    public void Prepend(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_buffer);
        _end = bytes.Length;
    }

    /// <summary>Returns the next frame if it has been read completely.</summary>
    /// <exception cref="InvalidDataException">The input is not a frame, or the frame is too large.</exception>
    public bool TryNext(out ArraySegment<byte> frame)
    {
        frame = default;
        if (_large is not null) return TryLarge(out frame);
        var have = _end - _start - PrefixBytes;
        if (have < 0) return false;
        var length = BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(_start));
        if (length < 0 || length > Greatest)
            throw new InvalidDataException(
                $"a frame of {(uint)length:N0} bytes, or invalid framing; the limit is {Greatest:N0} (maximum-frame-size)");
        if (have >= length)
        {
            frame = new ArraySegment<byte>(rent(length), 0, length);
            _buffer.AsSpan(_start + PrefixBytes, length).CopyTo(frame);
            _start += PrefixBytes + length;
            return true;
        }
        if (length > _buffer.Length - PrefixBytes)
        {
            _large = rent(Math.Min(length, Trusted));
            _buffer.AsSpan(_start + PrefixBytes, have).CopyTo(_large);
            _largeLength = length;
            _largeFilled = have;
            _start = 0;
            _end = 0;
        }
        return false;
    }

    /// <summary>Reads the available bytes. Returns false at the end of the stream.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> Fill()
    {
        if (_large is not null)
        {
            if (_largeFilled == _large.Length) _large = Grown(_large);
            var room = Math.Min(_large.Length, _largeLength) - _largeFilled;
            var more = await stream.ReadAsync(_large.AsMemory(_largeFilled, room)).ConfigureAwait(false);
            _largeFilled += more;
            return more > 0;
        }
        if (_start > 0)
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            _end -= _start;
            _start = 0;
        }
        var read = await stream.ReadAsync(_buffer.AsMemory(_end)).ConfigureAwait(false);
        _end += read;
        return read > 0;
    }

    private byte[] Grown(byte[] full)
    {
        var next = rent((int)Math.Min(_largeLength, 2L * full.Length));
        full.CopyTo(next, 0);
        return next;
    }

    private bool TryLarge(out ArraySegment<byte> frame)
    {
        frame = default;
        if (_largeFilled < _largeLength) return false;
        frame = new ArraySegment<byte>(_large!, 0, _largeLength);
        _large = null;
        return true;
    }
}
