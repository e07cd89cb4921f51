using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using KvStore.Cli.Nodes;
using Petabridge.Cmd.Protocol;

namespace KvStore.Cli.Shell;

/// <summary>
/// A connection to a node's console. It performs the handshake, receives the available commands, and runs one line at a time.
/// Failures throw a <c>CliException</c> with the appropriate exit code and message.
/// </summary>
internal sealed class ConsoleLink : IDisposable
{
    private const string TlsScheme = "tls://";

    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(5);

    private readonly TcpClient _client = new() { NoDelay = true };
    private readonly SemaphoreSlim _writing = new(1);
    private readonly string _place;
    private Stream _stream = Stream.Null;
    private byte[] _input = new byte[64 << 10];
    private int _filled;

    private ConsoleLink(string place) => _place = place;

    /// <summary>The node's identity and its available commands.</summary>
    public ConsoleMessage.Welcome Welcome { get; private set; } = null!;

    /// <param name="place">HOST:PORT, or tls://HOST:PORT.</param>
    /// <param name="user">The account; empty for <c>default</c>.</param>
    public static async Task<ConsoleLink> Open(string place, string user, string password, CancellationToken cancelled)
    {
        var link = new ConsoleLink(place);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        limit.CancelAfter(ConnectWithin);
        try
        {
            await link.Connect(limit.Token);
            await link.Say(new ConsoleMessage.Hello(ConsoleCodec.Version, password) { User = user });
            link.Welcome = await link.Receive(limit.Token) switch
            {
                ConsoleMessage.Welcome welcome => welcome,
                ConsoleMessage.Refused refused => throw link.FailureOf(refused),
                _ => throw new ConsoleProtocolException("no welcome"),
            };
            return link;
        }
        catch (Exception problem)
        {
            link.Dispose();
            throw problem switch
            {
                ConsoleProtocolException => new CliException(
                    ExitCode.NothingThere,
                    $"the server at {place} is not a console ({problem.Message}); nothing was done. Check the port. A node "
                    + "that was built with the packages of Petabridge.Cmd needs pbm."),
                AuthenticationException => new CliException(
                    ExitCode.NothingThere,
                    $"no TLS connection to {place} ({problem.Message}); nothing was done. Check that the node has TLS, "
                    + "that KV_CA is its ca.pem, and that its certificate names this host."),
                SocketException socket => new CliException(
                    ExitCode.NothingThere,
                    $"no console answers at {place} ({socket.SocketErrorCode}); nothing was done. "
                    + "Check that the node runs, and in its log that its console is open."),
                OperationCanceledException when !cancelled.IsCancellationRequested => new CliException(
                    ExitCode.NothingThere,
                    $"no answer from {place} in {ConnectWithin.TotalSeconds} s; nothing was done. "
                    + "Check that this is the console port."),
                IOException => new CliException(
                    ExitCode.NothingThere,
                    $"{place} closed the connection without an answer; nothing was done. Check that this is the console port."),
                _ => problem,
            };
        }
    }

    /// <summary>Runs a line, and writes its output as it arrives.</summary>
    /// <returns>The final message of the response.</returns>
    public async Task<ConsoleMessage.End> Run(string line, Action<string> write, CancellationToken cancelled)
    {
        try
        {
            await Say(new ConsoleMessage.Run(line));
            while (true)
            {
                switch (await Hear(cancelled))
                {
                    case ConsoleMessage.Output output:
                        write(output.Text);
                        break;
                    case ConsoleMessage.End end:
                        return end;
                    case var other:
                        throw new ConsoleProtocolException($"a {other.GetType().Name} in an answer");
                }
            }
        }
        catch (Exception problem) when (problem is IOException or SocketException or ConsoleProtocolException)
        {
            throw new CliException(
                ExitCode.Unknown,
                $"connection to {_place} broke ({problem.Message}). The command may or may not have run. "
                + "Check before you try again.");
        }
    }

    /// <summary>Cancels the running command.</summary>
    public Task Cancel() => Say(new ConsoleMessage.Cancel());

    public void Dispose()
    {
        _client.Dispose();
        _stream.Dispose();
        _writing.Dispose();
    }

    private async Task Connect(CancellationToken cancelled)
    {
        var isTls = _place.StartsWith(TlsScheme, StringComparison.OrdinalIgnoreCase);
        var address = isTls ? _place[TlsScheme.Length..] : _place;
        var colon = address.LastIndexOf(':');
        var host = address[..colon].Trim('[', ']');
        await _client.ConnectAsync(host, int.Parse(address[(colon + 1)..], CultureInfo.InvariantCulture), cancelled);
        _stream = _client.GetStream();
        if (!isTls) return;
        var options = ClientCredentials.None.NewTlsOptions();
        options.TargetHost = host;
        var secured = new SslStream(_stream);
        _stream = secured;
        await secured.AuthenticateAsClientAsync(options, cancelled);
    }

    /// <summary>A cancellation may be sent while a line is still being written, and TLS allows one write at a time.</summary>
    private async Task Say(ConsoleMessage message)
    {
        await _writing.WaitAsync();
        try
        {
            await _stream.WriteAsync(ConsoleCodec.Write(message));
        }
        finally
        {
            _writing.Release();
        }
    }

    private CliException FailureOf(ConsoleMessage.Refused refused) => new(ExitCode.Failed, $"{_place}: {refused.Why}");

    private async Task<ConsoleMessage> Hear(CancellationToken cancelled)
    {
        var message = await Receive(cancelled);
        return message is ConsoleMessage.Refused refused ? throw FailureOf(refused) : message;
    }

    private async Task<ConsoleMessage> Receive(CancellationToken cancelled)
    {
        while (true)
        {
            if (ConsoleCodec.TryRead(_input.AsSpan(0, _filled), ConsoleCodec.MaxFromHost, out var message, out var consumed))
            {
                _input.AsSpan(consumed, _filled - consumed).CopyTo(_input);
                _filled -= consumed;
                return message!;
            }
            if (_filled == _input.Length)
                Array.Resize(ref _input, Math.Min(2 * _input.Length, ConsoleCodec.MaxFromHost + sizeof(uint)));
            var bytes = await _stream.ReadAsync(_input.AsMemory(_filled), cancelled);
            if (bytes == 0) throw new IOException("the node has closed it");
            _filled += bytes;
        }
    }
}
