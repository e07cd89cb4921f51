using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace KvStore.Benchmarks.Load;

/// <summary>
/// An allocation-free connection to a Redis port, which runs one command at a time for one load loop. It blocks its thread,
/// because the load shares the CPUs with the nodes and sleeping in the kernel is the cheapest way to wait for a reply.
/// </summary>
internal sealed class RespConnection : ILoadClient
{
    private readonly Socket _socket;
    private byte[] _input = new byte[4096];
    private byte[] _output = new byte[4096];
    private int _length;
    private int _filled;

    public RespConnection(IPEndPoint endpoint)
    {
        _socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        _socket.Connect(endpoint);
    }

    public bool Blocks => true;

    /// <summary>The time after which a command that has no reply throws a <see cref="SocketException"/>. Zero: never.</summary>
    public TimeSpan ReplyWithin
    {
        get => TimeSpan.FromMilliseconds(_socket.ReceiveTimeout);
        init => _socket.ReceiveTimeout = (int)value.TotalMilliseconds;
    }

    /// <summary>Runs any command whose reply is not an array.</summary>
    public Answer Call(params ReadOnlySpan<string> words)
    {
        Begin(words.Length);
        foreach (var word in words) Argument(Encoding.UTF8.GetBytes(word));
        return Exchange();
    }

    public ValueTask<Answer> Get(ReadOnlyMemory<byte> key)
    {
        Begin(2);
        Argument("GET"u8);
        Argument(key.Span);
        return ValueTask.FromResult(Exchange());
    }

    public ValueTask<Answer> Set(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
    {
        Begin(3);
        Argument("SET"u8);
        Argument(key.Span);
        Argument(value.Span);
        return ValueTask.FromResult(Exchange());
    }

    /// <summary>Increments the key and returns its new value as bytes.</summary>
    public Answer Increment(ReadOnlySpan<byte> key)
    {
        Begin(2);
        Argument("INCR"u8);
        Argument(key);
        return Exchange();
    }

    public Answer IncrementInTransaction(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        Begin(1);
        Argument("MULTI"u8);
        for (var i = 0; i < 2; i++)
        {
            Append((byte)'*', 2);
            Argument("INCR"u8);
            Argument(i == 0 ? one : other);
        }
        Append((byte)'*', 1);
        Argument("EXEC"u8);
        return Exchange(passedOver: "+OK\r\n+QUEUED\r\n+QUEUED\r\n".Length);
    }

    public Answer IncrementInScript(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        Begin(5);
        Argument("EVAL"u8);
        Argument("redis.call('incr', KEYS[1]) return redis.call('incr', KEYS[2])"u8);
        Argument("2"u8);
        Argument(one);
        Argument(other);
        return Exchange();
    }

    /// <summary>Selects the bucket for later commands.</summary>
    public Answer Use(string bucket)
    {
        Begin(2);
        Argument("KV.USE"u8);
        Argument(Encoding.UTF8.GetBytes(bucket));
        return Exchange();
    }

    /// <summary>
    /// Requests only the INFO sections with counters. The other sections count keys, which would inflate those counters.
    /// </summary>
    public string Info()
    {
        Begin(3);
        Argument("INFO"u8);
        Argument("cpu"u8);
        Argument("kvstore"u8);
        var answer = Exchange();
        return Encoding.UTF8.GetString(answer.Value.Span);
    }

    public void Dispose() => _socket.Dispose();

    private void Begin(int arguments)
    {
        _length = 0;
        Append((byte)'*', arguments);
    }

    private void Argument(ReadOnlySpan<byte> argument)
    {
        Append((byte)'$', argument.Length);
        Room(argument.Length + 2);
        argument.CopyTo(_output.AsSpan(_length));
        _length += argument.Length;
        NewLine();
    }

    private void Append(byte type, int number)
    {
        Room(16);
        _output[_length++] = type;
        Utf8Formatter.TryFormat(number, _output.AsSpan(_length), out var digits);
        _length += digits;
        NewLine();
    }

    private void NewLine()
    {
        _output[_length++] = (byte)'\r';
        _output[_length++] = (byte)'\n';
    }

    private void Room(int bytes)
    {
        if (_output.Length - _length < bytes + 2) Array.Resize(ref _output, Math.Max(2 * _output.Length, _length + bytes + 2));
    }

    private Answer Exchange(int passedOver = 0)
    {
        for (var sent = 0; sent < _length;) sent += _socket.Send(_output.AsSpan(sent, _length - sent));
        _filled = 0;
        while (true)
        {
            if (_filled == _input.Length) Array.Resize(ref _input, 2 * _input.Length);
            var read = _socket.Receive(_input.AsSpan(_filled));
            if (read == 0) throw new IOException("The node closed the connection.");
            _filled += read;
            if (_filled > passedOver && Whole(_input.AsMemory(passedOver.._filled)) is { } answer) return answer;
        }
    }

    /// <summary>Parses the reply; null if it is incomplete. Arrays must contain only numbers.</summary>
    private static Answer? Whole(ReadOnlyMemory<byte> input)
    {
        var line = input.Span.IndexOf("\r\n"u8);
        if (line < 0) return null;
        var (type, head) = (input.Span[0], input[1..line]);
        if (type == '-') return new Answer(Encoding.ASCII.GetString(head.Span), default);
        if (type != '$' && type != '*') return new Answer(null, head);
        if (!Utf8Parser.TryParse(head.Span, out int length, out _)) throw new IOException("The node answered no RESP.");
        if (length < 0) return new Answer(null, default);
        if (type == '*') return input.Span.Count((byte)'\n') > length ? new Answer(null, input) : null;
        return input.Length < line + 2 + length + 2 ? null : new Answer(null, input.Slice(line + 2, length));
    }
}
