using System.Buffers;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using KvStore.Node.Settings;
using KvStore.Redis.Server.Commands;

namespace KvStore.Redis.Server;

/// <summary>
/// Parses commands from a byte stream: RESP arrays of bulk strings, or inline commands.
/// <para>Owner: one connection; not thread-safe.</para>
/// Invariants:
/// <list type="number">
/// <item>Every length is checked against the limits before use, and no memory is allocated for an argument until it has
/// arrived.</item>
/// <item>The result does not depend on how the stream is fragmented.</item>
/// <item>Each argument is processed once, so the cost is linear in a command's size, however it is fragmented.</item>
/// </list>
/// Format: the Redis serialization protocol, versions 2 and 3 (requests are the same in both).
/// </summary>
internal sealed class RespCommandReader(RespLimits limits)
{
    /// <summary>Redis's limit on an argument's size. Above it, the error does not explain this store's lower limit.</summary>
    private const int MaxInRedis = 512 * 1024 * 1024;

    /// <summary>The limits of a small command. Whatever keeps one of its arguments keeps all of them in memory.</summary>
    private const int SmallBytes = 512, SmallArguments = 16;

    private readonly int _smallBytes = Math.Min(SmallBytes, Math.Min(limits.MaxArgumentBytes, limits.MaxCommandBytes));

    /// <summary>The arguments of the current array that have arrived so far.</summary>
    private List<ReadOnlyMemory<byte>> _taken = [];

    /// <summary>The current array's announced length; 0 between commands.</summary>
    private int _announced;

    private long _bytes;

    /// <summary>The announced length of the argument that is arriving.</summary>
    private long _arriving;

    /// <summary>
    /// The size of this command's discarded payload, and how much of it has yet to arrive; null when none is being discarded.
    /// </summary>
    private long _discarded;
    private long? _toDiscard;

    /// <summary>The memory that the incomplete command needs until its next argument has arrived.</summary>
    public long PendingBytes => _bytes + _arriving + ((long)_taken.Count * RespPipeline.ArgumentSize);

    /// <summary>
    /// Parses the next command and advances <paramref name="buffer"/> past the consumed bytes. Returns false if more bytes are
    /// needed; the buffer then starts at the bytes to pass in again. Skips empty lines, as Redis does.
    /// </summary>
    /// <exception cref="RespProtocolException">The bytes are not a command, or exceed the limits.</exception>
    public bool TryRead(ref ReadOnlySequence<byte> buffer, out RespCommand command)
    {
        command = null!;
        var length = _announced == 0 ? TryReadSmall(buffer.FirstSpan, ref command) : 0;
        if (length > 0)
        {
            buffer = buffer.Slice(length);
            return true;
        }
        return TryReadAny(ref buffer, ref command);
    }

    private bool TryReadAny(ref ReadOnlySequence<byte> buffer, ref RespCommand command)
    {
        while (!buffer.IsEmpty)
        {
            var reader = new SequenceReader<byte>(buffer);
            var isWhole = _announced > 0 || reader.IsNext((byte)'*') ? TakeArray(ref reader) : TakeInline(ref reader);
            buffer = buffer.Slice(reader.Position);
            if (!isWhole) return false;
            var arguments = _taken;
            var discarded = _discarded;
            _taken = [];
            _announced = 0;
            _bytes = 0;
            _discarded = 0;
            if (arguments.Count == 0) continue;
            var name = CommandName.Of(arguments[0].Span);
            arguments.RemoveAt(0);
            command = new RespCommand(name.Upper, arguments)
            {
                NameAsSent = name.AsSent,
                DiscardedBytes = discarded,
            };
            return true;
        }
        return false;
    }

    /// <summary>
    /// Parses the common case, a small array that has arrived completely, and copies its arguments into one buffer. Returns its
    /// length, or 0 for any other input, which the general parser then accepts or refuses.
    /// </summary>
    private int TryReadSmall(ReadOnlySpan<byte> input, ref RespCommand command)
    {
        input = input[..Math.Min(input.Length, _smallBytes)];
        var at = 0;
        var count = SmallLength(input, (byte)'*', ref at);
        if (count <= 0 || count > Math.Min(SmallArguments, limits.MaxArguments)) return 0;
        Span<(int Start, int Length)> parts = stackalloc (int, int)[SmallArguments];
        for (var i = 0; i < count; i++)
        {
            var length = SmallLength(input, (byte)'$', ref at);
            if (length < 0 || at + length > input.Length || !input[(at + length)..].StartsWith("\r\n"u8)) return 0;
            parts[i] = (at, length);
            at += length + 2;
        }
        var first = count > 1 ? parts[1].Start : at - 2;
        var copy = input[first..(at - 2)].ToArray();
        var arguments = new ReadOnlyMemory<byte>[count - 1];
        for (var i = 1; i < count; i++) arguments[i - 1] = copy.AsMemory(parts[i].Start - first, parts[i].Length);
        var name = CommandName.Of(input.Slice(parts[0].Start, parts[0].Length));
        command = new RespCommand(name.Upper, arguments) { NameAsSent = name.AsSent };
        return at;
    }

    /// <summary>Reads a line with a marker and up to four digits. Returns -1 for anything else.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int SmallLength(ReadOnlySpan<byte> input, byte marker, ref int at)
    {
        if (at >= input.Length || input[at] != marker) return -1;
        var length = 0;
        var end = at + 1;
        for (; end < input.Length && end <= at + 4 && char.IsAsciiDigit((char)input[end]); end++)
            length = (10 * length) + input[end] - '0';
        if (end == at + 1 || !input[end..].StartsWith("\r\n"u8)) return -1;
        at = end + 2;
        return length;
    }

    /// <summary>Returns false if the array is incomplete, and leaves the reader at the start of the incomplete part.</summary>
    private bool TakeArray(ref SequenceReader<byte> reader)
    {
        if (_announced == 0)
        {
            if (!TryReadLength(ref reader, (byte)'*', "invalid multibulk length", limits.MaxArguments, out var count))
                return false;
            _announced = (int)Math.Max(count, 0);
        }
        while (_taken.Count < _announced)
        {
            if (_toDiscard is { } left)
            {
                if (!Discard(ref reader, left)) return false;
                continue;
            }
            var before = reader;
            if (!TryReadLength(ref reader, (byte)'$', "invalid bulk length", long.MaxValue, out var length)) return false;
            if (length > limits.MaxArgumentBytes && length <= limits.MaxDiscardedBytes && IsAtPayload())
            {
                _toDiscard = _discarded = length;
                continue;
            }
            if (length < 0 || length > limits.MaxArgumentBytes)
                throw new RespProtocolException($"Protocol error: invalid bulk length{Why(length)}");
            if (_bytes + length > limits.MaxCommandBytes)
                throw new RespProtocolException("Protocol error: too big multibulk request");
            if (reader.Remaining < length + 2)
            {
                reader = before;
                _arriving = length;
                return false;
            }
            _arriving = 0;
            var argument = new byte[length];
            reader.TryCopyTo(argument);
            reader.Advance(length);
            if (!reader.IsNext("\r\n"u8, advancePast: true))
                throw new RespProtocolException("Protocol error: invalid bulk length");
            _taken.Add(argument);
            _bytes += length;
        }
        return true;
    }

    private bool IsAtPayload() =>
        _taken.Count == RestoreCommands.PayloadIndex && RestoreCommands.Includes(CommandName.Of(_taken[0].Span).Upper);

    /// <summary>Consumes what has arrived of a payload that is not kept. Returns false until all of it has.</summary>
    private bool Discard(ref SequenceReader<byte> reader, long left)
    {
        var arrived = Math.Min(left, reader.Remaining);
        reader.Advance(arrived);
        _toDiscard = left - arrived;
        if (reader.Remaining < 2) return false;
        if (!reader.IsNext("\r\n"u8, advancePast: true)) throw new RespProtocolException("Protocol error: invalid bulk length");
        _taken.Add(ReadOnlyMemory<byte>.Empty);
        _toDiscard = null;
        return true;
    }

    private static string Why(long length) => length is > LimitSettings.LargestString and <= MaxInRedis
        ? $". The argument has {length} bytes, and no value may have more than {LimitSettings.LargestString}; nothing was changed"
        : "";

    private static bool TryReadLength(ref SequenceReader<byte> reader, byte marker, string what, long max, out long length)
    {
        const int maxLine = 32;
        length = 0;
        if (!reader.TryPeek(out var first)) return false;
        if (first != marker)
            throw new RespProtocolException($"Protocol error: expected '{(char)marker}', got '{CommandName.Printable(first)}'");
        if (!reader.TryReadTo(out ReadOnlySequence<byte> line, "\r\n"u8))
        {
            if (reader.Remaining > maxLine) throw new RespProtocolException($"Protocol error: {what}");
            return false;
        }
        var digits = line.Slice(1);
        Span<byte> copy = stackalloc byte[maxLine];
        if (digits.IsEmpty || digits.Length > maxLine) throw new RespProtocolException($"Protocol error: {what}");
        digits.CopyTo(copy);
        var text = copy[..(int)digits.Length];
        if (!Utf8Parser.TryParse(text, out length, out var used) || used != text.Length || length > max || length < -1)
            throw new RespProtocolException($"Protocol error: {what}");
        return true;
    }

    private bool TakeInline(ref SequenceReader<byte> reader)
    {
        if (!reader.TryReadTo(out ReadOnlySequence<byte> line, (byte)'\n'))
        {
            if (reader.Remaining > limits.MaxInlineBytes)
                throw new RespProtocolException("Protocol error: too big inline request");
            return false;
        }
        if (line.Length > limits.MaxInlineBytes) throw new RespProtocolException("Protocol error: too big inline request");
        _taken = InlineArguments.Split(line.ToArray(), limits.MaxArguments);
        // A web page can make a browser POST to this port, and the lines of the body would run as commands.
        if (_taken.Count > 0 && CommandName.Of(_taken[0].Span).Upper is "POST" or "HOST:")
            throw new RespProtocolException("Protocol error: this is the Redis port, and the request is HTTP");
        return true;
    }
}

/// <summary>
/// Thrown for invalid RESP, with Redis's wording. The connection is then closed, because the rest of the stream cannot be parsed.
/// </summary>
internal sealed class RespProtocolException(string message) : Exception(message);
