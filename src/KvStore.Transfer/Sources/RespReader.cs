using System.Globalization;
using System.Text;
using KvStore.Redis.Commands;

namespace KvStore.Transfer.Sources;

/// <summary>Reads what a Redis server sends in RESP2: replies, or the commands for a replica. Not thread-safe.</summary>
/// <param name="read">Blocks until it has put at least one byte into a buffer, and returns their number.</param>
internal sealed class RespReader(Func<Memory<byte>, int> read)
{
    private const int MaxDepth = 16;

    private readonly byte[] _buffer = new byte[256 * 1024];
    private int _start;
    private int _end;
    private long _received;

    /// <summary>The number of bytes consumed.</summary>
    public long Position => _received - (_end - _start);

    /// <summary>Whether bytes have been received that are not yet consumed.</summary>
    public bool HasMore => _start < _end;

    /// <exception cref="InvalidDataException">The bytes are not RESP.</exception>
    public Reply ReadReply() => ReadReply(depth: 0);

    /// <inheritdoc cref="ReadReply()"/>
    public Invocation ReadCommand()
    {
        var count = ReadLength((byte)'*');
        if (count < 1) throw Malformed();
        var name = ArgumentParser.Option(ReadBulk(ReadLength((byte)'$')));
        var arguments = new List<ReadOnlyMemory<byte>>();
        while (arguments.Count < count - 1) arguments.Add(ReadBulk(ReadLength((byte)'$')));
        return new Invocation(name, arguments);
    }

    /// <summary>Returns the next line that is not empty. A server sends empty ones while it prepares a snapshot.</summary>
    public ReadOnlySpan<byte> ReadLine()
    {
        while (true)
        {
            var buffered = _buffer.AsSpan(_start.._end);
            var length = buffered.IndexOf((byte)'\n');
            if (length < 0)
            {
                Fill();
                continue;
            }
            _start += length + 1;
            var line = buffered[..length].TrimEnd((byte)'\r');
            if (!line.IsEmpty) return line;
        }
    }

    /// <summary>Returns at least one byte, and at most so many. They are valid until the next read.</summary>
    public ReadOnlySpan<byte> ReadSome(long most)
    {
        if (!HasMore) Fill();
        var bytes = _buffer.AsSpan(_start, (int)Math.Min(most, _end - _start));
        _start += bytes.Length;
        return bytes;
    }

    private static InvalidDataException Malformed() => new("The server does not speak Redis's protocol.");

    private static long NumberOf(ReadOnlySpan<byte> text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Malformed();

    private static Reply.Error ErrorOf(string text) =>
        text.Split(' ', count: 2) is [var code, var rest] ? new Reply.Error(code, rest) : new Reply.Error(text, "");

    private Reply ReadReply(int depth) => ReadLine() switch
    {
        [(byte)'+', .. var text] => new Reply.Status(Encoding.UTF8.GetString(text)),
        [(byte)'-', .. var text] => ErrorOf(Encoding.UTF8.GetString(text)),
        [(byte)':', .. var number] => new Reply.Integer(NumberOf(number)),
        [(byte)'$' or (byte)'*', (byte)'-', (byte)'1'] => Reply.None,
        [(byte)'$', .. var length] => new Reply.Bytes(ReadBulk(NumberOf(length))),
        [(byte)'*', .. var count] when depth < MaxDepth => ReadList(NumberOf(count), depth + 1),
        _ => throw Malformed(),
    };

    private Reply.List ReadList(long count, int depth)
    {
        var items = new List<Reply>();
        while (items.Count < count) items.Add(ReadReply(depth));
        return new Reply.List(items);
    }

    private long ReadLength(byte kind) => ReadLine() is [var first, .. var length] && first == kind
        ? NumberOf(length)
        : throw Malformed();

    private byte[] ReadBulk(long length)
    {
        if (length < 0 || length > Array.MaxLength) throw Malformed();
        var bytes = new byte[length];
        ReadExactly(bytes);
        Span<byte> end = stackalloc byte[2];
        ReadExactly(end);
        return end.SequenceEqual("\r\n"u8) ? bytes : throw Malformed();
    }

    private void ReadExactly(Span<byte> target)
    {
        while (!target.IsEmpty)
        {
            var part = ReadSome(target.Length);
            part.CopyTo(target);
            target = target[part.Length..];
        }
    }

    private void Fill()
    {
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        _end -= _start;
        _start = 0;
        if (_end == _buffer.Length) throw Malformed();
        var count = read(_buffer.AsMemory(_end));
        _end += count;
        _received += count;
    }
}
