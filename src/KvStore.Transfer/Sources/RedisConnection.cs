using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using KvStore.Redis.Commands;

namespace KvStore.Transfer.Sources;

/// <summary>
/// A blocking connection to a Redis server, which can also become a replication link. No client library offers that. One thread
/// may read while another writes. Every failure of the connection is a <see cref="RedisException"/>.
/// </summary>
internal sealed class RedisConnection : IDisposable
{
    /// <summary>Redis's default of <c>repl-timeout</c>. A primary sends a PING to its replicas every ten seconds.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(5);

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly CancellationToken _cancelled;
    private readonly CancellationTokenRegistration _closing;
    private Stream _stream = Stream.Null;
    private Stream _input = Stream.Null;
    private int _database;

    private RedisConnection(RedisAddress server, CancellationToken cancelled)
    {
        Server = server;
        Reader = new RespReader(Receive);
        _cancelled = cancelled;
        _closing = cancelled.Register(_socket.Dispose);
    }

    public RedisAddress Server { get; }

    public RespReader Reader { get; }

    /// <summary>Connects and logs in.</summary>
    /// <param name="server">The server.</param>
    /// <param name="cancelled">Closes the connection, and ends any call.</param>
    public static RedisConnection Open(RedisAddress server, CancellationToken cancelled)
    {
        var connection = new RedisConnection(server, cancelled);
        try
        {
            connection.Connect();
            if (server.User is not null) connection.Call("AUTH", server.User, server.Password ?? "");
            else if (server.Password is not null) connection.Call("AUTH", server.Password);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Selects a database, unless it is the present one. Redis Cluster has only database 0.</summary>
    public void Select(int database)
    {
        if (database != _database) Call("SELECT", $"{database}");
        _database = database;
    }

    /// <summary>Sends a command, and returns its reply unless that is an error.</summary>
    public Reply Call(string name, params string[] arguments) =>
        Try(name, arguments) is var reply && reply is Reply.Error error ? throw RedisException.Of(Server, name, error) : reply;

    /// <summary>Like <see cref="Call"/>, for a reply that is a text.</summary>
    public string CallForText(string name, params string[] arguments) => Call(name, arguments) is Reply.Bytes text
        ? Encoding.UTF8.GetString(text.Value.Span)
        : throw Unexpected(name);

    /// <summary>Sends a command, and returns its reply, which may be an error.</summary>
    public Reply Try(string name, params string[] arguments)
    {
        Send(name, arguments);
        return Read();
    }

    /// <summary>Sends a command without waiting for a reply.</summary>
    public void Send(string name, params string[] arguments)
    {
        Add(name, [.. arguments.Select(Encoding.UTF8.GetBytes)]);
        Flush();
    }

    /// <summary>Adds a command to those that <see cref="Flush"/> sends.</summary>
    public void Add(string name, params ReadOnlySpan<ReadOnlyMemory<byte>> arguments)
    {
        Encoding.ASCII.GetBytes($"*{arguments.Length + 1}\r\n${name.Length}\r\n{name}\r\n", _output);
        foreach (var argument in arguments)
        {
            Encoding.ASCII.GetBytes($"${argument.Length}\r\n", _output);
            _output.Write(argument.Span);
            _output.Write("\r\n"u8);
        }
    }

    public void Flush()
    {
        try
        {
            _stream.Write(_output.WrittenSpan);
            _output.ResetWrittenCount();
        }
        catch (Exception problem) when (IsOfConnection(problem))
        {
            throw Lost(problem);
        }
    }

    public Reply Read()
    {
        try
        {
            return Reader.ReadReply();
        }
        catch (InvalidDataException problem)
        {
            throw new RedisException($"{Server}: {problem.Message} Check the port.", isTemporary: false);
        }
    }

    public RedisException Unexpected(string command) =>
        new($"{Server} has sent an unexpected reply to {command}. Check that it is Redis or Valkey.", isTemporary: false);

    /// <summary>Keeps receiving while the reader is busy, because Redis disconnects a replica that lets its data wait.</summary>
    /// <param name="maxBytes">The most that may wait in memory.</param>
    public void ReadAhead(long maxBytes)
    {
        var pipe = new Pipe(new PipeOptions(
            pauseWriterThreshold: maxBytes, resumeWriterThreshold: maxBytes / 2, minimumSegmentSize: 64 * 1024,
            useSynchronizationContext: false));
        _input = pipe.Reader.AsStream();
        _ = CopyInto(pipe.Writer);
    }

    public void Dispose()
    {
        _closing.Dispose();
        _socket.Dispose();
        _stream.Dispose();
        _input.Dispose();
    }

    private static bool IsOfConnection(Exception problem) =>
        problem is IOException or SocketException or ObjectDisposedException or OperationCanceledException;

    private void Connect()
    {
        try
        {
            using var deadline = new CancellationTokenSource(ConnectWithin);
            _socket.ConnectAsync(Server.Host, Server.Port, deadline.Token).AsTask().GetAwaiter().GetResult();
            _socket.ReceiveTimeout = (int)MaxSilence.TotalMilliseconds;
            _socket.SendTimeout = _socket.ReceiveTimeout;
            _stream = new NetworkStream(_socket);
            if (Server.TlsName is not null) _stream = StartTls(deadline.Token);
            _input = _stream;
        }
        catch (AuthenticationException problem)
        {
            throw new RedisException(
                $"TLS with {Server} has failed: {problem.GetBaseException().Message.TrimEnd('.')}. "
                + "Check the host name, --redis-cacert and --redis-cert.",
                isTemporary: false);
        }
        catch (Exception problem) when (IsOfConnection(problem))
        {
            throw Lost(problem);
        }
    }

    private SslStream StartTls(CancellationToken deadline)
    {
        var options = new SslClientAuthenticationOptions { TargetHost = Server.TlsName };
        if (Server.ClientCertificate is { } certificate) options.ClientCertificates = [certificate];
        if (Server.Authorities is { } authorities)
        {
            options.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
            };
            options.CertificateChainPolicy.CustomTrustStore.AddRange(authorities);
        }
        var secured = new SslStream(_stream);
        secured.AuthenticateAsClientAsync(options, deadline).GetAwaiter().GetResult();
        return secured;
    }

    private int Receive(Memory<byte> buffer)
    {
        try
        {
            var count = _input.Read(buffer.Span);
            return count > 0 ? count : throw new EndOfStreamException("The server has closed it");
        }
        catch (Exception problem) when (IsOfConnection(problem))
        {
            throw Lost(problem);
        }
    }

    private async Task CopyInto(PipeWriter pipe)
    {
        try
        {
            var isRead = true;
            while (isRead)
            {
                using var silence = new CancellationTokenSource(MaxSilence);
                var count = await _stream.ReadAsync(pipe.GetMemory(), silence.Token);
                pipe.Advance(count);
                isRead = count > 0 && !(await pipe.FlushAsync(_cancelled)).IsCompleted;
            }
            await pipe.CompleteAsync();
        }
        catch (Exception problem) when (IsOfConnection(problem))
        {
            await pipe.CompleteAsync(problem);
        }
    }

    private RedisException Lost(Exception problem)
    {
        _cancelled.ThrowIfCancellationRequested();
        var reason = problem is OperationCanceledException ? "The server does not respond" : problem.GetBaseException().Message;
        return new RedisException($"The connection to {Server} has failed: {reason.TrimEnd('.')}.", isTemporary: true);
    }
}
