using System.Buffers.Text;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace KvStore.Benchmarks.Requests;

/// <summary>An HTTP/1.1 connection with one DynamoDB request in flight. Neither server checks its signature.</summary>
internal sealed class DynamoDbConnection : IDisposable
{
    private const string Headers = "Content-Type: application/x-amz-json-1.0\r\nX-Amz-Date: 20250101T000000Z\r\n"
        + "Authorization: AWS4-HMAC-SHA256 Credential=bench/20250101/us-east-1/dynamodb/aws4_request, "
        + "SignedHeaders=host;x-amz-date;x-amz-target, Signature=0\r\n";

    private readonly byte[] _input = new byte[64 * 1024], _output = new byte[16 * 1024];
    private readonly string _host;
    private int _received, _bodyStart, _end;

    public DynamoDbConnection(IPEndPoint endpoint)
    {
        _host = $"{endpoint}";
        Socket.Connect(endpoint);
    }

    public Socket Socket { get; } =
        new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = 30_000 };

    public long SentAt { get; private set; }

    public bool IsSuccess => _input.AsSpan().StartsWith("HTTP/1.1 200"u8);

    public ReadOnlySpan<byte> Body => _input.AsSpan(_bodyStart.._end);

    /// <param name="body">JSON in ASCII.</param>
    public void Send(string operation, string body)
    {
        var head = Encoding.ASCII.GetBytes(
            $"POST / HTTP/1.1\r\nHost: {_host}\r\n{Headers}X-Amz-Target: DynamoDB_20120810.{operation}\r\n"
            + $"Content-Length: {body.Length}\r\n\r\n", _output);
        var length = head + Encoding.ASCII.GetBytes(body, _output.AsSpan(head));
        _received = 0;
        _end = 0;
        SentAt = Stopwatch.GetTimestamp();
        Socket.Send(_output.AsSpan(0, length));
    }

    /// <summary>Reads once, and returns whether the reply is complete.</summary>
    public bool Receive()
    {
        var read = Socket.Receive(_input.AsSpan(_received));
        if (read == 0) throw new IOException($"The server at {_host} closed a connection.");
        var input = _input.AsSpan(0, _received += read);
        var headers = _end == 0 ? input.IndexOf("\r\n\r\n"u8) : -1;
        if (headers >= 0)
        {
            var name = "Content-Length: "u8;
            var at = input.IndexOf(name);
            if (at < 0 || !Utf8Parser.TryParse(input[(at + name.Length)..], out int n, out _))
                throw new IOException($"A reply of {_host} has no Content-Length.");
            _bodyStart = headers + 4;
            _end = headers + 4 + n;
        }
        return _end > 0 && _received >= _end;
    }

    /// <summary>Sends a request that must succeed, and returns the body of its reply.</summary>
    public string Call(string operation, string body)
    {
        Send(operation, body);
        for (var isComplete = false; !isComplete;) isComplete = Receive();
        var reply = Encoding.UTF8.GetString(Body);
        return IsSuccess ? reply : throw new IOException($"{operation} failed: {reply}");
    }

    public void Dispose() => Socket.Dispose();
}
