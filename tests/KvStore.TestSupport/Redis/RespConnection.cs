using System.Buffers.Text;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using KvStore.TestSupport.Processes;

namespace KvStore.TestSupport.Redis;

/// <summary>
/// A connection to a Redis port, which encodes commands and splits the input into RESP2 or RESP3 replies. It shares no code with
/// the server that it checks. One caller may send while another receives. Strings represent bytes (Latin-1).
/// <para>The blocking methods do not allocate, because a benchmark's load shares the CPUs with the nodes. A reply's bytes are
/// valid until the next read. A lost connection throws <see cref="IOException"/>, and silence <see cref="TimeoutException"/>.
/// </para>
/// </summary>
internal sealed class RespConnection : IDisposable
{
    private const int MaxHeaderBytes = 16;

    private readonly IPEndPoint _endpoint;
    private Stream _stream;
    private byte[] _input = new byte[4096], _output = [];
    private int _start, _end, _written;

    /// <summary>The progress in an incomplete reply: the bytes that have been scanned, and the values still missing.</summary>
    private int _scanned, _missing = 1;

    /// <exception cref="SocketException">Nothing listens at the endpoint.</exception>
    public RespConnection(IPEndPoint endpoint)
    {
        _endpoint = endpoint;
        Socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        ReplyWithin = Waiting.HangGuard;
        try
        {
            Socket.Connect(endpoint);
        }
        catch
        {
            Socket.Dispose();
            throw;
        }
        _stream = new NetworkStream(Socket, ownsSocket: true);
    }

    public Socket Socket { get; }

    /// <summary>The certificate that the server has presented; null without TLS.</summary>
    public X509Certificate? Certificate => (_stream as SslStream)?.RemoteCertificate;

    public TimeSpan ReplyWithin
    {
        get;
        set => Socket.ReceiveTimeout = (int)(field = value).TotalMilliseconds;
    }

    /// <summary>Encodes a command, or an array reply of strings.</summary>
    public static byte[] Encode(params string[] words)
    {
        var bytes = new byte[MaxBytesOf(words)];
        return bytes[..EncodeTo(bytes, words)];
    }

    public Task StartTls(X509ChainPolicy trust)
    {
        var tls = new SslStream(_stream);
        _stream = tls;
        var options = new SslClientAuthenticationOptions { TargetHost = $"{_endpoint.Address}", CertificateChainPolicy = trust };
        return tls.AuthenticateAsClientAsync(options).WaitAsync(ReplyWithin);
    }

    public RespAnswer Call(params ReadOnlySpan<string> command)
    {
        Write(command);
        Flush();
        return RespAnswer.Of(Read());
    }

    /// <summary>Like <see cref="Call"/>, but an error reply throws <see cref="IOException"/>.</summary>
    public void Require(params ReadOnlySpan<string> command)
    {
        if (Call(command).Error is { } error) throw new IOException($"The server at {_endpoint} refused {command[0]}: {error}");
    }

    /// <summary>Adds a command to those that <see cref="Flush"/> sends in one write.</summary>
    public void Write(params ReadOnlySpan<string> command) => _written += EncodeTo(OutputSpace(MaxBytesOf(command)), command);

    /// <summary>Adds a command with binary arguments.</summary>
    public void Write(ReadOnlySpan<byte> name, params ReadOnlySpan<ReadOnlyMemory<byte>> arguments)
    {
        _written += Header(OutputSpace(MaxHeaderBytes), '*', 1 + arguments.Length);
        WriteArgument(name);
        foreach (var argument in arguments) WriteArgument(argument.Span);
    }

    /// <summary>Adds bytes to the output, which the caller fills with encoded commands.</summary>
    public Span<byte> Reserve(int bytes)
    {
        var space = OutputSpace(bytes);
        _written += bytes;
        return space;
    }

    public void Flush()
    {
        Send(_output.AsSpan(0, _written));
        _written = 0;
    }

    public void Send(ReadOnlySpan<byte> commands)
    {
        if (Socket.Blocking) _stream.Write(commands);
        else if (Socket.Send(commands) < commands.Length)
            throw new IOException("A pipeline did not fit the send buffer of a socket. Raise net.ipv4.tcp_wmem.");
    }

    public Task SendAsync(byte[] commands) => _stream.WriteAsync(commands).AsTask().WaitAsync(ReplyWithin);

    /// <summary>Waits for one whole reply.</summary>
    public ReadOnlyMemory<byte> Read()
    {
        ReadOnlyMemory<byte> reply;
        while (!TryRead(out reply)) Fill();
        return reply;
    }

    public async Task<ReadOnlyMemory<byte>> ReadAsync()
    {
        ReadOnlyMemory<byte> reply;
        while (!TryRead(out reply)) Received(await _stream.ReadAsync(InputSpace()).AsTask().WaitAsync(ReplyWithin));
        return reply;
    }

    /// <summary>Takes the next reply, if <see cref="Fill"/> has received all of it.</summary>
    public bool TryRead(out ReadOnlyMemory<byte> reply)
    {
        reply = default;
        while (_missing > 0)
        {
            if (!RespToken.TryParse(_input.AsSpan((_start + _scanned).._end), out var token)) return false;
            _scanned += token.Length;
            _missing += token.Items - 1;
        }
        reply = _input.AsMemory(_start, _scanned);
        _start += _scanned;
        _scanned = 0;
        _missing = 1;
        return true;
    }

    /// <summary>Reads exactly these bytes without parsing them. Any other byte throws <see cref="IOException"/>.</summary>
    public void Expect(ReadOnlySpan<byte> replies)
    {
        while (!replies.IsEmpty)
        {
            if (_start == _end) Fill();
            var count = Math.Min(_end - _start, replies.Length);
            if (!replies.StartsWith(_input.AsSpan(_start, count)))
            {
                var text = Encoding.Latin1.GetString(_input, _start, Math.Min(_end - _start, 400));
                throw new IOException($"The server at {_endpoint} sent an unexpected reply: {text}");
            }
            _start += count;
            replies = replies[count..];
        }
    }

    /// <summary>Receives once, and blocks only if nothing has arrived.</summary>
    public void Fill()
    {
        try
        {
            Received(_stream.Read(InputSpace().Span));
        }
        catch (IOException cause) when (cause.InnerException is SocketException { SocketErrorCode: SocketError.TimedOut })
        {
            throw new TimeoutException($"The server at {_endpoint} sent nothing for {ReplyWithin.TotalSeconds} s.", cause);
        }
    }

    /// <summary>Like <see cref="Fill"/>, for a non-blocking socket without TLS, which costs the least per request.</summary>
    public bool TryFill()
    {
        var bytes = Socket.Receive(InputSpace().Span, SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock) return false;
        Received(bytes);
        return true;
    }

    public void Dispose() => _stream.Dispose();

    private static int MaxBytesOf(ReadOnlySpan<string> words)
    {
        var bytes = MaxHeaderBytes;
        foreach (var word in words) bytes += MaxHeaderBytes + word.Length + 2;
        return bytes;
    }

    private static int EncodeTo(Span<byte> output, ReadOnlySpan<string> words)
    {
        var length = Header(output, '*', words.Length);
        foreach (var word in words)
        {
            length += Header(output[length..], '$', word.Length);
            length += Encoding.Latin1.GetBytes(word, output[length..]);
            "\r\n"u8.CopyTo(output[length..]);
            length += 2;
        }
        return length;
    }

    private static int Header(Span<byte> output, char type, int number)
    {
        output[0] = (byte)type;
        Utf8Formatter.TryFormat(number, output[1..], out var digits);
        "\r\n"u8.CopyTo(output[(1 + digits)..]);
        return digits + 3;
    }

    private void WriteArgument(ReadOnlySpan<byte> argument)
    {
        _written += Header(OutputSpace(MaxHeaderBytes), '$', argument.Length);
        argument.CopyTo(Reserve(argument.Length));
        "\r\n"u8.CopyTo(Reserve(2));
    }

    private Span<byte> OutputSpace(int bytes)
    {
        if (_output.Length - _written < bytes) Array.Resize(ref _output, Math.Max(2 * _output.Length, _written + bytes));
        return _output.AsSpan(_written, bytes);
    }

    /// <summary>A buffer that was full doubles, so that a pipeline's replies soon need only one system call.</summary>
    private Memory<byte> InputSpace()
    {
        if (_end == _input.Length) Array.Resize(ref _input, 2 * _input.Length);
        if (_start > 0) _input.AsSpan(_start.._end).CopyTo(_input);
        _end -= _start;
        _start = 0;
        return _input.AsMemory(_end);
    }

    private void Received(int bytes) =>
        _end += bytes > 0 ? bytes : throw new EndOfStreamException($"The server at {_endpoint} closed the connection.");
}
