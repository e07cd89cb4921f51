using System.Buffers;
using System.Text;

namespace KvStore.Transfer.Formats;

/// <summary>Cuts a UTF-8 file into blocks of whole lines, which end with CR, LF or both. Not thread-safe.</summary>
internal sealed class LineBlocks
{
    private const int UsualBytes = 128 << 10;

    /// <summary>A character has at most three bytes, so a longer line exceeds the limit on a row.</summary>
    private const int MaxBytes = 4 * BoundedText.MaxRow;

    private readonly Stream _file;
    private byte[] _begun = [];
    private bool _hasEnded;

    public LineBlocks(Stream file)
    {
        _file = file;
        var mark = Encoding.UTF8.Preamble;
        Span<byte> start = stackalloc byte[mark.Length];
        file.Position = 0;
        file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        file.Position = start.SequenceEqual(mark) ? mark.Length : 0;
    }

    /// <summary>Removes the first line from a block, and returns it without its end.</summary>
    public static ReadOnlySpan<byte> TakeLine(scoped ref ReadOnlySpan<byte> block)
    {
        var end = block.IndexOfAny((byte)'\r', (byte)'\n');
        var line = end < 0 ? block : block[..end];
        var rest = block[line.Length..];
        block = rest.StartsWith("\r\n"u8) ? rest[2..] : rest[Math.Min(1, rest.Length)..];
        return line;
    }

    /// <summary>Returns null at the end. The caller returns the array to the shared pool.</summary>
    public ArraySegment<byte>? Next()
    {
        while (!_hasEnded)
        {
            var size = Math.Clamp(2 * _begun.Length, UsualBytes, Math.Max(MaxBytes, _begun.Length));
            var buffer = ArrayPool<byte>.Shared.Rent(size);
            _begun.CopyTo(buffer, 0);
            var room = buffer.AsSpan(_begun.Length..size);
            var length = _begun.Length + _file.ReadAtLeast(room, room.Length, throwOnEndOfStream: false);
            var whole = WholeLinesOf(buffer.AsSpan(0, length));
            var isEndless = whole == 0 && length >= MaxBytes;
            _hasEnded = length < size || isEndless;
            if (_hasEnded) return new ArraySegment<byte>(buffer, 0, length);
            _begun = buffer[whole..length];
            if (whole > 0) return new ArraySegment<byte>(buffer, 0, whole);
            ArrayPool<byte>.Shared.Return(buffer);
        }
        return null;
    }

    /// <summary>A CR in the last byte may be the first half of a line's end.</summary>
    private static int WholeLinesOf(ReadOnlySpan<byte> bytes) =>
        1 + (bytes is [.. var before, (byte)'\r'] ? before : bytes).LastIndexOfAny((byte)'\r', (byte)'\n');
}
