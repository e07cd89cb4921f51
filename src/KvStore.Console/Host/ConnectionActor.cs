using System.Collections.Immutable;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Petabridge.Cmd.Protocol;

namespace Petabridge.Cmd.Host;

/// <summary>
/// Serves one console client: reads its frames, runs one command at a time, and writes the responses. It starts its own handler
/// for each palette.
/// <para>Owner: <see cref="HostActor"/>. It stops, along with its handlers, when the client disconnects.</para>
/// <para>Invariants:
/// 1. At most one read and one write are in progress.
/// 2. No command runs unless the client's session allows it. No input is read while the login is being checked.
/// 3. Each command line gets exactly one end message, even if its handler dies.
/// 4. A client that stops reading or violates the protocol is disconnected.
/// 5. A refused client can read the reason. Its further input is drained for a while, because closing a socket with unread data
///    resets the connection and loses the last bytes written.</para>
/// </summary>
internal sealed class ConnectionActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Lingers = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Socket _client;
    private readonly HostSettings _settings;
    private readonly ImmutableList<CommandPaletteHandler> _palettes;
    private readonly byte[] _welcome;
    private readonly string? _refusal;
    private readonly byte[] _input = new byte[ConsoleCodec.MaxFromClient + sizeof(uint)];
    private readonly FrameQueue _outbox;
    private Stream? _stream;
    private int _filled;
    private Task<(IConsoleSession? Session, string Refusal)>? _login;
    private IConsoleSession? _session;
    private bool _isClosing;
    private bool _isCancelled;
    private IActorRef? _run;
    private IActorRef? _handler;

    /// <param name="refusal">The reason for refusing this client; null to serve it.</param>
    public ConnectionActor(
        Socket client, HostSettings settings, ImmutableList<CommandPaletteHandler> palettes, byte[] welcome, string? refusal)
    {
        _client = client;
        _settings = settings;
        _palettes = palettes;
        _welcome = welcome;
        _refusal = refusal;
        _outbox = new FrameQueue(settings.Limits.PendingBytes);
        Receive<Opened>(opened => OnOpened(opened.Stream));
        Receive<Received>(received => OnReceived(received.Bytes));
        Receive<LoginChecked>(done => OnLoginChecked(done.Session, done.Refusal));
        Receive<SessionChanged>(_ => OnSessionChanged());
        Receive<Written>(_ => OnWritten());
        Receive<CommandRun.Responded>(OnResponded);
        Receive<Terminated>(gone => OnHandlerGone(gone.ActorRef));
        Receive<Expired>(expired => Expire(expired.Why));
        Receive<Broken>(_ => Context.Stop(Self));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        Socket client, HostSettings settings, ImmutableList<CommandPaletteHandler> palettes, byte[] welcome, string? refusal) =>
        Akka.Actor.Props.Create(() => new ConnectionActor(client, settings, palettes, welcome, refusal)).WithDeploy(Deploy.Local);

    protected override void PreStart()
    {
        Expect("hello", _settings.Limits.Handshake, "The client did not send a hello in time.");
        if (_settings.Tls is not { } tls) OnOpened(new NetworkStream(_client));
        else
            tls.Open(_client).PipeTo(
                Self, success: stream => new Opened(stream),
                failure: problem => new Expired($"The TLS handshake failed ({problem.Message})."));
    }

    protected override void PostStop()
    {
        _client.Dispose();
        _stream?.Dispose();
        if (_run is not null) _session?.End(hasFailed: null);
        _session?.Dispose();
        _login?.ContinueWith(
            login => login.Result.Session?.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion,
            TaskScheduler.Default);
    }

    private void OnOpened(Stream stream)
    {
        _stream = stream;
        var refusal = _refusal;
        if (stream is not SslStream) refusal ??= _settings.Tls?.RefusalOfPlain(((IPEndPoint)_client.RemoteEndPoint!).Address);
        if (refusal is not null) Close(refusal);
        ReadNext();
    }

    private void ReadNext() =>
        Read().PipeTo(Self, success: bytes => new Received(bytes), failure: problem => new Broken(problem.Message));

    private async Task<int> Read() => await _stream!.ReadAsync(_input.AsMemory(_filled));

    private void OnReceived(int bytes)
    {
        if (bytes == 0)
        {
            Context.Stop(Self);
            return;
        }
        Resume(_filled + bytes);
    }

    private void Resume(int filled)
    {
        if (_isClosing) _filled = 0;
        else TakeFrames(filled);
        if (_login is null) ReadNext();
    }

    private void TakeFrames(int filled)
    {
        _filled = filled;
        try
        {
            var taken = 0;
            while (!_isClosing && _login is null
                && ConsoleCodec.TryRead(
                    _input.AsSpan(taken, _filled - taken), ConsoleCodec.MaxFromClient, out var message, out var consumed))
            {
                taken += consumed;
                OnMessage(message!);
            }
            _input.AsSpan(taken, _filled - taken).CopyTo(_input);
            _filled -= taken;
        }
        catch (ConsoleProtocolException problem)
        {
            Close($"This is not the console protocol: {problem.Message}. Nothing was done.");
        }
        if (_isClosing) _filled = 0;
    }

    private void OnMessage(ConsoleMessage message)
    {
        switch (message)
        {
            case ConsoleMessage.Hello hello when _session is null:
                OnHello(hello);
                break;
            case ConsoleMessage.Run run when _session is not null && _run is null:
                OnRun(run.Line);
                break;
            case ConsoleMessage.Cancel when _session is not null:
                // Stopping the handler ends the command, and its later output is ignored. A finished command needs no action.
                if (_handler is null) break;
                _isCancelled = true;
                Context.Stop(_handler);
                break;
            default:
                Close($"A {message.GetType().Name} message is not allowed at this point. Nothing was done.");
                break;
        }
    }

    private void OnHello(ConsoleMessage.Hello hello)
    {
        if (hello.Version != ConsoleCodec.Version)
            Close(
                $"This node speaks version {ConsoleCodec.Version} of the console's protocol, not {hello.Version}. "
                + "Nothing was done. Use a console of the same release.");
        else
        {
            Timers.Cancel("hello");
            _login = _settings.Login(hello.User, hello.Password, _client.RemoteEndPoint);
            _login.PipeTo(
                Self, success: login => new LoginChecked(login.Session, login.Refusal),
                failure: problem => new Broken(problem.Message));
        }
    }

    private void OnLoginChecked(IConsoleSession? session, string refusal)
    {
        _login = null;
        _session = session;
        if (session is null) Close(refusal);
        else
        {
            var self = Self;
            session.Watch(() => self.Tell(new SessionChanged(), ActorRefs.NoSender));
            Write(_welcome);
            AwaitCommand();
        }
        Resume(_filled);
    }

    private void OnSessionChanged()
    {
        if (_isClosing || _session!.WhyClosed() is not { } why) return;
        if (_run is not null)
        {
            _session.End(hasFailed: null);
            Context.Stop(_run);
            Context.Stop(_handler!);
            _run = null;
            _handler = null;
        }
        Close(why);
    }

    private void OnRun(string line)
    {
        var (command, wrong) = CommandLineParser.Parse(line, [.. _palettes.Select(known => known.Palette)]);
        var palette = _palettes.Find(one => one.Palette.ModuleName == command?.Palette);
        if ((command is null ? wrong : _session!.Begin(palette!, command)) is { } refusal)
        {
            Write(new ConsoleMessage.End(HasFailed: true, refusal));
            AwaitCommand();
            return;
        }
        command!.Session = _session;
        Timers.Cancel("idle");
        _run = Context.ActorOf(Akka.Actor.Props.Create(() => new CommandRun()));
        _handler = Context.Child(command.Palette);
        if (_handler.IsNobody()) _handler = Context.Watch(Context.ActorOf(palette!.HandlerProps, command.Palette));
        _handler.Tell(command, _run);
    }

    private void OnResponded(CommandRun.Responded responded)
    {
        if (!responded.Run.Equals(_run) || _isCancelled) return;
        var response = responded.Response;
        var hasFailed = responded.Response is ErroredCommandResponse;
        if (response.Final) End(hasFailed, response.Msg, isKnown: response is not ErroredCommandResponse { IsUnknown: true });
        else Write(new ConsoleMessage.Output(Cut(response.Msg)));
    }

    private void OnHandlerGone(IActorRef handler)
    {
        if (!handler.Equals(_handler)) return;
        if (_isCancelled) End(hasFailed: false, "", isKnown: false);
        else
            End(
                hasFailed: true, "The command has stopped. It may have been partly applied. Check this node's log.",
                isKnown: false);
    }

    private void End(bool hasFailed, string text, bool isKnown)
    {
        _session!.End(isKnown ? hasFailed : null);
        Context.Stop(_run!);
        _run = null;
        _handler = null;
        _isCancelled = false;
        Write(new ConsoleMessage.End(hasFailed, Cut(text)));
        AwaitCommand();
    }

    private void AwaitCommand() => Expect("idle", _settings.Limits.Idle, "The client was idle for too long.");

    /// <summary>
    /// Sends the reason, and closes the connection once the client disconnects or a timeout expires. Runs no further commands.
    /// </summary>
    private void Close(string why)
    {
        if (_isClosing) return;
        _log.Info("petabridge.cmd closes {0}: {1}", Self.Path.Name, why);
        _isClosing = true;
        Timers.Cancel("hello");
        Timers.Cancel("idle");
        Write(new ConsoleMessage.Refused(why));
    }

    private void Write(ConsoleMessage message) => Write(ConsoleCodec.Write(message));

    private void Write(byte[] frame)
    {
        if (_outbox.TryAdd(frame)) WriteNext();
        else
        {
            _log.Warning(
                "petabridge.cmd disconnects {0}: it has left {1} bytes unread.", Self.Path.Name, _settings.Limits.PendingBytes);
            Context.Stop(Self);
        }
    }

    private void WriteNext()
    {
        if (_outbox.Next() is not { } frame) return;
        Expect("write", _settings.Limits.Write, "The client is not reading.");
        WriteWhole(frame).PipeTo(Self, success: () => Written.Instance, failure: problem => new Broken(problem.Message));
    }

    private async Task WriteWhole(byte[] frame) => await _stream!.WriteAsync(frame);

    private void OnWritten()
    {
        _outbox.OnWritten();
        Timers.Cancel("write");
        WriteNext();
        if (_isClosing && _outbox.IsEmpty) Linger();
    }

    private void Linger()
    {
        Timers.StartSingleTimer("linger", Broken.Off, Lingers);
        try
        {
            _client.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            Context.Stop(Self); // The client has already disconnected.
        }
    }

    private void Expect(string what, TimeSpan within, string otherwise) =>
        Timers.StartSingleTimer(what, new Expired(otherwise), within);

    private void Expire(string why)
    {
        _log.Info("petabridge.cmd closes {0}: {1}", Self.Path.Name, why);
        Context.Stop(Self);
    }

    private static string Cut(string text) =>
        text.Length <= ConsoleCodec.MaxOutput ? text : $"{text[..ConsoleCodec.MaxOutput]}... (cut)";

    private sealed record Opened(Stream Stream) : INoSerializationVerificationNeeded;

    private sealed record Received(int Bytes) : INoSerializationVerificationNeeded;

    private sealed record LoginChecked(IConsoleSession? Session, string Refusal) : INoSerializationVerificationNeeded;

    private sealed record SessionChanged : INoSerializationVerificationNeeded;

    private sealed record Broken(string Reason) : INoSerializationVerificationNeeded
    {
        public static readonly Broken Off = new("closed after sending the reason");
    }

    private sealed record Expired(string Why) : INoSerializationVerificationNeeded;

    private sealed class Written : INoSerializationVerificationNeeded
    {
        public static readonly Written Instance = new();
    }
}
