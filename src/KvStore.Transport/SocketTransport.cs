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
using KvStore.Transport.Lines;
using KvStore.Transport.Members;
using KvStore.Transport.Tls;

namespace KvStore.Transport;

/// <summary>
/// Akka.Remote's transport on the framework's own sockets and TLS. <c>akka.remote.dot-netty.tcp.transport-class</c> names it, it reads the other settings of
/// that section, and on the wire it is what Akka.NET's own transport is: systems on either speak with each other.
/// <para>Owner: Akka.Remote. Any thread.</para>
/// <para>Invariants: 1. What fails on one connection ends that one and nothing else. 2. A caller becomes an association once he has said who he is. 3. After
/// <see cref="Shutdown"/> there is no connection, and no port is held.</para>
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Its owner calls Shutdown, which is what ends it.")]
public sealed class SocketTransport : Akka.Remote.Transport.Transport
{
    private static readonly ConditionalWeakTable<ActorSystem, SocketTransport> All = new();

    private readonly TransportSettings _settings;
    private readonly TlsHandshake? _tls;
    private readonly ILoggingAdapter _log;
    private readonly RefusalLog _refusals;
    private readonly Reception _reception;
    private readonly Doorkeeper _doorkeeper = new();
    private readonly ConcurrentDictionary<Connection, byte> _connections = new(ReferenceEqualityComparer.Instance);
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<IAssociationEventListener> _above = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Socket? _port;
    private int _callers;
    private int _isPortOpen;

    /// <summary>Called by Akka.Remote.</summary>
    /// <param name="system">Whose transport it is.</param>
    /// <param name="config">Section <c>akka.remote.dot-netty.tcp</c>.</param>
    /// <exception cref="ConfigurationException">A setting or a certificate cannot be used.</exception>
    public SocketTransport(ActorSystem system, Config config)
    {
        (System, Config) = (system, config);
        _settings = TransportSettings.Read(config, system.Settings.Config);
        _tls = config.GetBoolean("enable-ssl") ? new TlsHandshake(config.GetConfig("ssl")) : null;
        if (_tls is not null && system.Settings.Setup.Get<DotNettySslSetup>().HasValue)
            throw new ConfigurationException("DotNettySslSetup is for Akka.NET's own transport, and this one takes its certificate from ssl.certificate.path. "
                + "Leave it out, or set akka.remote.dot-netty.tcp.transport-class back. Remoting was not started.");
        _log = Logging.GetLogger(system, typeof(SocketTransport));
        _refusals = new RefusalLog(_log, () => system.Scheduler.MonotonicClock);
        _reception = new Reception(_settings, _tls, _refusals, _log);
        Lines = new LineDesk(_settings, Dial, Explain);
        (SchemeIdentifier, MaximumPayloadBytes) = (_tls is null ? "tcp" : "ssl.tcp", _settings.MaxFrameBytes);
        All.AddOrUpdate(system, this);
    }

    /// <summary>That of an actor system; null where it has another one, or none.</summary>
    public static SocketTransport? Of(ActorSystem system) => All.TryGetValue(system, out var transport) ? transport : null;

    /// <summary>What went wrong last with a connection, a sentence, for those who have waited in vain; null: nothing.</summary>
    public string? LastTrouble => _refusals.Last;

    /// <summary>Connections beside Akka.Remote's, by the same port and with the same certificates.</summary>
    internal LineDesk Lines { get; }

    /// <summary>
    /// Cuts the connections with a peer, both those that this system has dialled and those by which the peer has called, whatever waits on them. Those above
    /// are told that they broke, and dial anew when there is something to send. For an association that is open and delivers nothing.
    /// </summary>
    /// <param name="peer">The address by which the peer's system is called; protocol and system's name do not matter.</param>
    /// <returns>How many there were.</returns>
    public int HangUp(Address peer)
    {
        var theirs = With(peer).ToList();
        theirs.ForEach(one => one.Cut());
        return theirs.Count;
    }

    /// <summary>Whether there is a connection with a peer, dialled by either; it says nothing of who hears what on it.</summary>
    public bool IsConnected(Address peer) => With(peer).Any();

    /// <summary>
    /// Says whose actor system this is, to all who are or will be connected: from then on a system of another cluster is refused, and so is this one there.
    /// </summary>
    /// <param name="self">Null: a node's that is of no cluster yet.</param>
    /// <param name="doors">
    /// What the paths of those actors begin with that others reach than the systems of this cluster's nodes; null: they reach all.
    /// </param>
    public void Introduce(SystemIdentity? self, IReadOnlyList<string>? doors)
    {
        _doorkeeper.Know(self, doors is null ? null : new OpenDoors(doors));
        foreach (var connection in _connections.Keys)
        {
            connection.Introduce();
            Judge(connection);
        }
    }

    /// <summary>The process that is connected from that address belongs to a node of this cluster, though it cannot say so itself.</summary>
    public void Admit(Address peer)
    {
        foreach (var connection in With(peer)) _doorkeeper.Admit(connection);
    }

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => true;

    /// <inheritdoc/>
    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var address = (await Hosts.Resolve(_settings.Hostname, _settings, _stopping.Token).ConfigureAwait(false))[0];
        _port = ListeningPort.Keep(new IPEndPoint(address, _settings.Port));
        if (_settings.ListensAtOnce) OpenPort();
        var port = _settings.PublicPort ?? ((IPEndPoint)_port.LocalEndPoint!).Port;
        return (Hosts.AddressOf(SchemeIdentifier, System.Name, _settings.PublicHostname, port), _above);
    }

    /// <inheritdoc/>
    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        try
        {
            OpenPort();
            var connection = Open(await Dial(remoteAddress).ConfigureAwait(false), remoteAddress, remoteAddress);
            _ = FollowDialled(connection);
            return connection;
        }
        catch (Exception problem)
        {
            throw new InvalidAssociationException(Explain(remoteAddress, problem));
        }
    }

    /// <summary>Ends all connections: what is queued goes out first, within the flush time.</summary>
    public override async Task<bool> Shutdown()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        _port?.Dispose();
        foreach (var connection in _connections.Keys) connection.End();
        await Task.WhenAll(_connections.Keys.Select(connection => connection.Closed).Append(Lines.Shutdown())).ConfigureAwait(false);
        return true;
    }

    private IEnumerable<Connection> With(Address peer) => _connections.Keys
        .Where(one => one.Peer.Port == peer.Port && string.Equals(one.Peer.Host, peer.Host, StringComparison.OrdinalIgnoreCase));

    /// <summary>Lets callers in, from now on.</summary>
    private void OpenPort()
    {
        if (_port is not { } port || Interlocked.Exchange(ref _isPortOpen, 1) == 1) return;
        ListeningPort.Open(port, _settings.Backlog);
        _ = Serve(port);
    }

    private async Task Serve(Socket port)
    {
        // Until somebody above listens, callers wait in the machine's queue.
        var above = await _above.Task.ConfigureAwait(false);
        await ListeningPort.Serve(
            port.AcceptAsync, caller => _ = FollowCaller(caller, above),
            problem => _refusals.Say("this machine", problem.SocketErrorCode.ToString(), $"New connections have to wait ({problem.Message})."),
            _stopping.Token).ConfigureAwait(false);
    }

    private async Task FollowCaller(Socket socket, IAssociationEventListener above)
    {
        try
        {
            if (Interlocked.Increment(ref _callers) > _settings.MaxCallers)
            {
                using (socket) _reception.Refuse((IPEndPoint)socket.RemoteEndPoint!, $"there are {_settings.MaxCallers} connections already (max-callers)");
                return;
            }
            if (await _reception.Greet(socket, _stopping.Token).ConfigureAwait(false) is not { } caller) return;
            if (caller.Origin is not { } origin)
            {
                await Lines.Connect(caller.Channel, caller.First.ToStringUtf8()).ConfigureAwait(false);
                return;
            }
            var connection = Open(caller.Channel, Hosts.AddressOf(SchemeIdentifier, System.Name, caller.Channel.Remote), origin);
            above.Notify(new InboundAssociation(connection));
            await Follow(connection, caller.First).ConfigureAwait(false);
        }
        catch (SocketException problem)
        {
            _log.Debug("A caller has gone at once: {0}", problem.Message);
        }
        finally
        {
            Interlocked.Decrement(ref _callers);
        }
    }

    private async Task FollowDialled(Connection connection)
    {
        _ = connection.NudgeUntilAnswered();
        var end = await Follow(connection, null).ConfigureAwait(false);
        // In TLS 1.3 who dials takes himself for connected before the other side has looked at his certificate, and as a rule no reason comes back.
        if (_tls is not null && end.WasUnheard)
            SayOf(connection.Peer, "hung up", $"{connection.Peer} hung up right after the TLS handshake. Usually it does not trust "
                + $"this system's certificate, {_tls.Own}: its own log says why ({end.Problem ?? "here it gave no reason"}).");
    }

    /// <summary>Ends a connection with a system of another cluster.</summary>
    private void Judge(Connection connection)
    {
        if (_doorkeeper.Objection(connection) is not { } reason)
        {
            if (connection.Theirs is null) _log.Debug("{0} is no node of this cluster, and sent a message that only nodes may send", connection.Peer);
            return;
        }
        connection.Refuse();
        SayOf(connection.Peer, reason, $"Closed the connection to {connection.Peer}: {reason}. Nothing else is affected.");
    }

    /// <summary>Why a dial has failed, in words; what its owner should see is in the log too.</summary>
    private string Explain(Address peer, Exception problem)
    {
        var reason = problem is OperationCanceledException ? $"no answer within {_settings.ConnectWithin.TotalSeconds} s" : problem.Message;
        if (problem is RefusedException)
            SayOf(peer, reason, $"Closed the connection to {peer}: {reason}. Nothing else is affected.");
        else _refusals.Last = $"{peer} cannot be reached: {reason}."; // Akka.Remote says so itself
        return reason;
    }

    private void SayOf(Address peer, string reason, string sentence) => _refusals.Say($"{peer.Host}:{peer.Port}", reason, sentence);

    private async Task<ConnectionEnd> Follow(Connection connection, Google.Protobuf.ByteString? first)
    {
        var end = await connection.Read(first).ConfigureAwait(false);
        _connections.TryRemove(connection, out _);
        if (end.Problem is { } problem) _log.Info("The connection with {0} broke: {1}", connection.Peer, problem);
        return end;
    }

    private Connection Open(Channel channel, Address remote, Address peer)
    {
        var connection = new Connection(Hosts.AddressOf(SchemeIdentifier, System.Name, channel.Local), remote, peer, channel, _settings, _doorkeeper, Judge);
        _connections[connection] = 0;
        if (_stopping.IsCancellationRequested) connection.End();
        return connection;
    }

    /// <summary>A connection to a peer, certificates shown and seen, on which nothing has been said.</summary>
    private async Task<Channel> Dial(Address peer)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        patience.CancelAfter(_settings.ConnectWithin);
        var socket = await Connect(await Hosts.Resolve(peer.Host, _settings, patience.Token).ConfigureAwait(false), peer.Port!.Value, patience.Token)
            .ConfigureAwait(false);
        try
        {
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            if (_tls is not null) stream = await _tls.Dial(stream, peer.Host.Trim('[', ']'), patience.Token).ConfigureAwait(false);
            return new Channel(socket, stream);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The first of a name's addresses that answers.</summary>
    private async Task<Socket> Connect(IReadOnlyList<IPAddress> addresses, int port, CancellationToken token)
    {
        for (var i = 0; ; i++)
        {
            var address = Hosts.ToDial(addresses[i]);
            var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                _settings.Apply(socket);
                await socket.ConnectAsync(new IPEndPoint(address, port), token).ConfigureAwait(false);
                return socket;
            }
            catch (Exception problem)
            {
                socket.Dispose();
                if (problem is not SocketException || i == addresses.Count - 1) throw;
            }
        }
    }
}
