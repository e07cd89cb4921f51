using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using Akka.Remote.Transport.DotNetty;
using KvStore.Transport.Connections;
using KvStore.Transport.Delays;
using KvStore.Transport.Loop;
using KvStore.Transport.Members;
using KvStore.Transport.Tls;

namespace KvStore.Transport;

/// <summary>
/// An Akka.Remote transport built on .NET's sockets and TLS. It is selected by <c>akka.remote.dot-netty.tcp.transport-class</c>,
/// reads the other settings of that section, and is wire-compatible with Akka.NET's own transport.
/// <para>Owner: Akka.Remote. Thread-safe.</para>
/// <para>Invariants:
/// 1. A failure on one connection ends only that connection.
/// 2. An inbound connection becomes an association only after the peer has identified itself.
/// 3. After <see cref="Shutdown"/>, no connection is open and no port is bound.
/// 4. Akka.Remote never sees a connection of an application.</para>
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Its owner calls Shutdown, which releases the resources.")]
internal sealed class SocketTransport : Akka.Remote.Transport.Transport
{
    private static readonly ConditionalWeakTable<ActorSystem, SocketTransport> All = new();

    private readonly TransportSettings _settings;
    private readonly TlsHandshake? _tls;
    private readonly EventLoop? _loop;
    private readonly SiteNetwork? _sites;
    private readonly ILoggingAdapter _log;
    private readonly RefusalLog _refusals;
    private readonly InboundHandshake _reception;
    private readonly PeerAuthorizer _authorizer = new();
    private readonly ConcurrentDictionary<RemotingAssociation, byte> _connections = new(ReferenceEqualityComparer.Instance);
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<IAssociationEventListener> _above = new(
        TaskCreationOptions.RunContinuationsAsynchronously);
    private Socket? _port;
    private int _callers;
    private int _isPortOpen;

    /// <summary>Creates the transport. Called by Akka.Remote.</summary>
    /// <param name="system">The actor system that uses the transport.</param>
    /// <param name="config">Section <c>akka.remote.dot-netty.tcp</c>.</param>
    /// <exception cref="ConfigurationException">A setting or a certificate cannot be used.</exception>
    public SocketTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        _loop = EventLoop.Of(system);
        _settings = TransportSettings.Read(config, system.Settings.Config);
        if (system.Settings.Setup.Get<StreamFilterSetup>() is { HasValue: true } filter)
            _settings = _settings with { Filter = filter.Value.Wrap };
        if (system.Settings.Setup.Get<SiteNetwork>() is { HasValue: true } sites) _sites = sites.Value;
        if (config.GetBoolean("enable-ssl") && system.Settings.Setup.Get<DotNettySslSetup>().HasValue)
            throw new ConfigurationException(
                "DotNettySslSetup is for Akka.NET's own transport, and this one takes its certificate from ssl.certificate.path. "
                + "Leave it out, or set akka.remote.dot-netty.tcp.transport-class back. Remoting was not started.");
        _log = Logging.GetLogger(system, typeof(SocketTransport));
        _tls = config.GetBoolean("enable-ssl") ? new TlsHandshake(config.GetConfig("ssl"), _log) : null;
        _refusals = new RefusalLog(_log, () => system.Scheduler.MonotonicClock);
        _reception = new InboundHandshake(_settings, _tls, _refusals, _log, _loop);
        Connections = new Connector(_settings, OpenConnection, Explain);
        SchemeIdentifier = _tls is null ? "tcp" : "ssl.tcp";
        MaximumPayloadBytes = _settings.MaxFrameBytes;
        All.AddOrUpdate(system, this);
    }

    /// <summary>Returns the transport of an actor system, or null if the system uses another transport or none.</summary>
    public static SocketTransport? Of(ActorSystem system) => All.TryGetValue(system, out var transport) ? transport : null;

    /// <summary>A sentence describing the last connection failure, for use in timeout messages; null if there was none.</summary>
    public string? LastTrouble => _refusals.Last;

    /// <inheritdoc cref="PeerAuthorizer.Self"/>
    public SystemIdentity? Identity => _authorizer.Self;

    /// <summary>The certificates and whom they admit; null without TLS.</summary>
    internal TlsHandshake? Tls => _tls;

    /// <summary>The connections outside Akka.Remote, which share its port and certificates.</summary>
    internal Connector Connections { get; }

    /// <summary>
    /// Aborts all inbound and outbound associations with a peer, discarding queued frames. Akka.Remote sees them fail, and
    /// reconnects when it has something to send. Use this for an association that is open but delivers nothing.
    /// </summary>
    /// <param name="peer">The address of the peer's actor system. The protocol and the system name are ignored.</param>
    /// <returns>The number of aborted connections.</returns>
    public int Disconnect(Address peer)
    {
        var theirs = With(peer).ToList();
        theirs.ForEach(one => one.Cut());
        return theirs.Count;
    }

    /// <summary>
    /// Like <see cref="Disconnect"/>, unless a probe succeeds. An association that opens during the probe is kept, because the
    /// probe may have been lost with its predecessor.
    /// </summary>
    /// <returns>Whether a connection was aborted.</returns>
    public async Task<bool> DisconnectUnless(Address peer, Func<Task<bool>> probe)
    {
        var probed = With(peer).ToList();
        if (probed.Count == 0 || await probe().ConfigureAwait(false)) return false;
        var silent = probed.FindAll(_connections.ContainsKey);
        silent.ForEach(one => one.Cut());
        return silent.Count > 0;
    }

    /// <summary>Returns whether an inbound or outbound association with a peer is open. It may still deliver nothing.</summary>
    public bool IsConnected(Address peer) => With(peer).Any();

    /// <summary>
    /// Announces this system's identity to all current and future peers. From then on, this system and the systems of other
    /// clusters reject each other.
    /// </summary>
    /// <param name="self">The identity; null for a node that has not joined a cluster yet.</param>
    /// <param name="allowedPaths">The path prefixes of the actors that peers outside this cluster may reach; null allows all
    /// actors.</param>
    public void Introduce(SystemIdentity? self, IReadOnlyList<string>? allowedPaths)
    {
        _authorizer.Know(self, allowedPaths is null ? null : new PublicActorPaths(allowedPaths));
        foreach (var connection in _connections.Keys)
        {
            connection.Introduce();
            Judge(connection);
        }
    }

    /// <summary>
    /// Marks the process connected from an address as a node of this cluster, for peers that cannot identify themselves.
    /// </summary>
    public void Admit(Address peer)
    {
        foreach (var connection in With(peer)) _authorizer.Admit(connection);
    }

    /// <inheritdoc cref="HostAddresses.Resolve"/>
    public Task<IReadOnlyList<IPAddress>> Resolve(string host, CancellationToken token) =>
        HostAddresses.Resolve(host, _settings, token);

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => true;

    /// <inheritdoc/>
    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var address = (await HostAddresses.Resolve(_settings.Hostname, _settings, _stopping.Token).ConfigureAwait(false))[0];
        _port = ListeningPort.Keep(new IPEndPoint(address, _settings.Port), System);
        if (_settings.ListensAtOnce) OpenPort();
        var port = _settings.PublicPort ?? ((IPEndPoint)_port.LocalEndPoint!).Port;
        return (HostAddresses.AddressOf(SchemeIdentifier, System.Name, _settings.PublicHostname, port), _above);
    }

    /// <inheritdoc/>
    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        try
        {
            OpenPort();
            var connection = Open(await OpenConnection(remoteAddress).ConfigureAwait(false), remoteAddress, remoteAddress);
            _ = FollowConnected(connection);
            return connection;
        }
        catch (Exception problem)
        {
            throw new InvalidAssociationException(Explain(remoteAddress, problem));
        }
    }

    /// <summary>Closes all connections after flushing their queues, within the flush timeout.</summary>
    public override async Task<bool> Shutdown()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        _port?.Dispose();
        _tls?.Dispose();
        foreach (var connection in _connections.Keys) connection.End();
        await Task.WhenAll(_connections.Keys.Select(connection => connection.Closed).Append(Connections.Shutdown()))
            .ConfigureAwait(false);
        return true;
    }

    private IEnumerable<RemotingAssociation> With(Address peer) => _connections.Keys
        .Where(one => one.Peer.Port == peer.Port && string.Equals(one.Peer.Host, peer.Host, StringComparison.OrdinalIgnoreCase));

    /// <summary>Starts accepting inbound connections.</summary>
    private void OpenPort()
    {
        if (_port is not { } port || Interlocked.Exchange(ref _isPortOpen, 1) == 1) return;
        ListeningPort.Open(port, _settings.Backlog, System);
        _ = Serve(port);
    }

    private async Task Serve(Socket port)
    {
        // Until Akka.Remote registers its listener, inbound connections wait in the kernel's backlog.
        var above = await _above.Task.ConfigureAwait(false);
        await ListeningPort.Serve(
            port.AcceptAsync, caller => _ = FollowCaller(caller, above),
            problem => _refusals.Say(
                "this machine", problem.SocketErrorCode.ToString(), $"New connections have to wait ({problem.Message})."),
            _stopping.Token).ConfigureAwait(false);
    }

    private async Task FollowCaller(Socket socket, IAssociationEventListener above)
    {
        try
        {
            if (Interlocked.Increment(ref _callers) > _settings.MaxCallers)
            {
                using (socket)
                    _reception.Refuse(
                        (IPEndPoint)socket.RemoteEndPoint!,
                        $"there are {_settings.MaxCallers} connections already (max-callers)");
                return;
            }
            if (await _reception.Accept(socket, _stopping.Token).ConfigureAwait(false) is not { } caller) return;
            if (caller.Origin is not { } origin || caller.Channel.Peer.Kind == PeerKind.Application)
            {
                await ConnectDirectly(caller).ConfigureAwait(false);
                return;
            }
            var connection = Open(
                caller.Channel, HostAddresses.AddressOf(SchemeIdentifier, System.Name, caller.Channel.Remote), origin);
            above.Notify(new InboundAssociation(connection));
            await Follow(connection, caller.First).ConfigureAwait(false);
        }
        catch (SocketException problem)
        {
            _log.Debug("An inbound connection closed immediately: {0}", problem.Message);
        }
        finally
        {
            Interlocked.Decrement(ref _callers);
        }
    }

    private async Task ConnectDirectly(InboundPeer caller)
    {
        try
        {
            var name = caller.Origin is null ? caller.First.ToStringUtf8() : Connector.ForAssociations;
            await Connections.Connect(caller.Channel, name).ConfigureAwait(false);
        }
        catch (PeerRefusedException problem)
        {
            _reception.Refuse(caller.Channel.Remote, problem.Message);
        }
    }

    private async Task FollowConnected(RemotingAssociation connection)
    {
        _ = connection.NudgeUntilAnswered();
        var end = await Follow(connection, null).ConfigureAwait(false);
        // In TLS 1.3 the client completes the handshake before the server checks its certificate, and usually receives no reason
        // for a rejection.
        if (_tls is not null && end.WasUnheard)
            SayOf(connection.Peer, "hung up",
                $"{connection.Peer} disconnected right after the TLS handshake. Usually it does not trust this system's "
                + $"certificate, {_tls.Own}: its log has the reason ({end.Problem ?? "no reason was received"}).");
    }

    /// <summary>Closes the connection if the peer belongs to another cluster.</summary>
    private void Judge(RemotingAssociation connection)
    {
        if (_authorizer.Objection(connection) is not { } reason)
        {
            if (connection.Theirs is null)
                _log.Debug("{0} is not a node of this cluster, and sent a message that only nodes may send", connection.Peer);
            return;
        }
        connection.Refuse();
        SayOf(connection.Peer, reason, $"Closed the connection to {connection.Peer}: {reason}. Nothing else is affected.");
    }

    /// <summary>Describes a failed connection attempt, and logs the failures that an operator should see.</summary>
    private string Explain(Address peer, Exception problem)
    {
        var reason = problem switch
        {
            OperationCanceledException => $"no answer within {_settings.ConnectWithin.TotalSeconds} s",
            SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData } =>
                $"its host name cannot be resolved ({problem.Message})",
            _ => problem.Message,
        };
        if (problem is PeerRefusedException)
            SayOf(peer, reason, $"Closed the connection to {peer}: {reason}. Nothing else is affected.");
        else _refusals.Last = $"{peer} cannot be reached: {reason}."; // Akka.Remote logs this itself.
        return reason;
    }

    private void SayOf(Address peer, string reason, string sentence) =>
        _refusals.Say($"{peer.Host}:{peer.Port}", reason, sentence);

    private async Task<ConnectionEnd> Follow(RemotingAssociation connection, Google.Protobuf.ByteString? first)
    {
        var end = await connection.Read(first).ConfigureAwait(false);
        _connections.TryRemove(connection, out _);
        if (end.Problem is { } problem) _log.Info("The connection with {0} broke: {1}", connection.Peer, problem);
        return end;
    }

    private RemotingAssociation Open(SocketChannel channel, Address remote, Address peer)
    {
        var connection = new RemotingAssociation(
            HostAddresses.AddressOf(SchemeIdentifier, System.Name, channel.Local), remote, peer, channel, _settings, _authorizer,
            Judge);
        _connections[connection] = 0;
        if (_stopping.IsCancellationRequested) connection.End();
        return connection;
    }

    /// <summary>Opens a connection to a peer and completes the TLS handshake, if any. Sends no application data.</summary>
    private async Task<SocketChannel> OpenConnection(Address peer)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        timeout.CancelAfter(_settings.ConnectWithin);
        var path = _sites?.PathTo(peer);
        if (path is not null) await path.Handshake(timeout.Token).ConfigureAwait(false);
        var (socket, stream) = await Connect(
            await HostAddresses.Resolve(peer.Host, _settings, timeout.Token).ConfigureAwait(false), peer.Port!.Value,
            timeout.Token).ConfigureAwait(false);
        var delayed = path is null ? null : new DelayedStream(
            stream, () => socket.Shutdown(SocketShutdown.Send), path, (IWorkQueue?)_loop ?? ThreadPoolQueue.Instance);
        try
        {
            stream = _settings.Filter(delayed ?? stream);
            if (_tls is not null)
                stream = await _tls.OpenConnection(stream, peer.Host.Trim('[', ']'), timeout.Token).ConfigureAwait(false);
            return new SocketChannel(socket, stream, _loop, delayed);
        }
        catch
        {
            socket.Dispose();
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Connects to the first of the addresses that accepts.</summary>
    private async Task<(Socket, Stream)> Connect(IReadOnlyList<IPAddress> addresses, int port, CancellationToken token)
    {
        for (var i = 0; ; i++)
        {
            var address = HostAddresses.ToConnectTo(addresses[i]);
            var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                _settings.Apply(socket);
                var peer = new IPEndPoint(address, port);
                if (_loop is not null)
                    return (socket, await LoopStream.Connect(socket, peer, _loop, token).ConfigureAwait(false));
                await socket.ConnectAsync(peer, token).ConfigureAwait(false);
                return (socket, new NetworkStream(socket, ownsSocket: true));
            }
            catch (Exception problem)
            {
                socket.Dispose();
                if (problem is not SocketException || i == addresses.Count - 1) throw;
            }
        }
    }
}
