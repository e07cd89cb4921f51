using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using KvStore.Core.Links;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// Manages the routes (direct connections and Akka.Remote) from a link to its peer: connects, sends handshakes and disconnects as
/// <see cref="RouteSelector{TRoute}"/> decides. Used only by the link's actor.
/// </summary>
internal sealed class LinkRouter
{
    private readonly PeerIdentity _self;
    private readonly PeerAddress _peer;
    private readonly IPeerNetwork _network;
    private readonly IActorRef _link;
    private readonly ILoggingAdapter _log;
    private readonly ILinkRoute _remote;
    private readonly RouteSelector<ILinkRoute> _routes;
    private readonly RemotingCheck _check;
    private readonly HashSet<PeerConnection> _connections = [];

    /// <summary>The peer's process, if the link was last open through Akka.Remote.</summary>
    private ulong? _remotingProcess;

    /// <param name="self">The identity to send in handshakes.</param>
    /// <param name="peer">The peer and its address.</param>
    /// <param name="network">The network that provides the routes.</param>
    /// <param name="options">The link's options.</param>
    /// <param name="link">The link's actor.</param>
    /// <param name="log">The link's log.</param>
    public LinkRouter(
        PeerIdentity self, PeerAddress peer, IPeerNetwork network, LinkOptions options, IActorRef link, ILoggingAdapter log)
    {
        _self = self;
        _peer = peer;
        _network = network;
        _link = link;
        _log = log;
        _remote = new RemotingRoute(network.At(peer.Address, $"/user/kv/{PeerLinkActor.NameOf(self.Node)}"), link);
        _routes = new RouteSelector<ILinkRoute>(_remote);
        _check = new RemotingCheck(options.GreetingsToHangUp);
    }

    /// <summary>Whether any connection to the peer's address exists, even if the peer does not reply.</summary>
    public bool IsConnected => _routes.HasConnection || _network.IsConnected(_peer.Address);

    public void Start() => _network.Answer(PeerLinkActor.NameOf(_peer.Node), _link);

    /// <summary>Closes the connections after flushing pending messages.</summary>
    public void Stop()
    {
        _network.Leave(PeerLinkActor.NameOf(_peer.Node));
        foreach (var connection in _connections) connection.End();
    }

    /// <summary>
    /// Sends a handshake on every route that is up, and connects if necessary. A new connection gets its handshake when it opens.
    /// </summary>
    public void SendHello()
    {
        foreach (var route in _routes.Up) SendHello(route);
        if (_routes.TryConnect()) _network.OpenConnection(_peer.Address, PeerLinkActor.NameOf(_self.Node), _link);
    }

    /// <summary>Whether <see cref="Send"/> has copied its message when it returns.</summary>
    public bool CopiesOnSend => _routes.Active is PeerConnection;

    /// <summary>Sends a message on the link's active route.</summary>
    public void Send(IWireMessage message) => (_routes.Active ?? _remote).Send(message);

    /// <summary>Replies on the route that a message arrived on.</summary>
    /// <param name="connection">The direct connection, or null for Akka.Remote.</param>
    /// <param name="message">The reply.</param>
    public void Reply(PeerConnection? connection, IWireMessage message) => RouteOf(connection).Send(message);

    /// <summary>
    /// Records an accepted handshake. If it came over Akka.Remote, also tells the transport to admit the sender's actor system,
    /// which the transport may be unable to identify by itself.
    /// </summary>
    public void OnHandshake(PeerConnection? connection, IActorRef sender)
    {
        _routes.OnHandshake(RouteOf(connection));
        if (connection is null) _network.Admit(sender.Path.Address);
    }

    public void OnOpened(PeerConnection? connection, ulong process)
    {
        _routes.OnOpened(RouteOf(connection));
        _remotingProcess = connection is null ? process : null;
    }

    public void OnReceived(PeerConnection? connection) => _routes.OnReceived(RouteOf(connection));

    public void OnClosed() => _routes.OnClosed();

    /// <summary>Records a reply to a handshake, and returns whether it came on a route that the link may send on.</summary>
    public bool OnAnswered(PeerConnection? connection, ulong process)
    {
        if (connection is null) _check.OnAnswer();
        if (connection is null && process == _remotingProcess) _routes.UseRemoting();
        return _routes.Counts(RouteOf(connection));
    }

    /// <summary>Begins to drain a connection. Returns whether the link must stop sending.</summary>
    public bool Drain(PeerConnection connection)
    {
        if (_routes.Drain(connection)) connection.Send(new NodeProtocol.Drain(IsReply: false));
        return _routes.Active == connection;
    }

    /// <summary>Handles the peer's last message on a connection. Returns whether the link must stop sending.</summary>
    public bool OnPeerDrained(PeerConnection connection, bool isReply)
    {
        _routes.OnPeerDrained(connection);
        if (isReply) connection.End();
        else connection.Send(new NodeProtocol.Drain(IsReply: true));
        return _routes.Active == connection;
    }

    /// <summary>Checks the Akka.Remote connection. Called once per handshake interval.</summary>
    public void OnTick()
    {
        var step = _check.OnTick(_routes.Active is PeerConnection && _network.IsConnected(_peer.Address));
        if (step == RemotingCheck.Step.SendHello) SendHello(_remote);
        if (step != RemotingCheck.Step.Disconnect) return;
        _log.Warning(
            "Node {Node} at {Address} is connected by Akka.Remote and does not answer there. A new connection is made",
            _peer.Node, _peer.Address);
        _network.Disconnect(_peer.Address);
    }

    /// <summary>Handles an event, and returns whether the connection is lost or cannot be established.</summary>
    public bool On(ConnectionEvent connectionEvent)
    {
        switch (connectionEvent)
        {
            case ConnectionEvent.Connected connected:
                Add(connected.DirectConnection);
                _routes.OnConnected(connected.DirectConnection);
                SendHello(connected.DirectConnection);
                return false;
            case ConnectionEvent.Accepted accepted:
                Add(accepted.DirectConnection);
                (_routes.OnAccepted(accepted.DirectConnection) as PeerConnection)?.Cut();
                return false;
            case ConnectionEvent.Unsupported:
                if (_routes.OnDirectUnsupported()) SendHello(_remote);
                return false;
            case ConnectionEvent.Unreachable unreachable:
                _log.Debug("Node {Node} at {Address} cannot be reached: {Reason}", _peer.Node, _peer.Address, unreachable.Reason);
                return _routes.OnUnreachable();
            case ConnectionEvent.Lost lost:
                _log.Debug("A connection to {Node} at {Address} has closed: {Reason}", _peer.Node, _peer.Address, lost.Reason);
                _connections.Remove(lost.DirectConnection);
                var wasActive = _routes.Active == lost.DirectConnection;
                if (_routes.OnLost(lost.DirectConnection)) return true;
                if (wasActive && _routes.Active is null) SendHello();
                return false;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Like <see cref="On(ConnectionEvent)"/>, for Akka.Remote.</summary>
    public bool On(AssociationEvent lost)
    {
        if (!lost.RemoteAddress.Equals(_peer.Address) || !_routes.OnLost(_remote)) return false;
        // The event names only an address, so it may concern an earlier process while the present one still answers.
        if (_routes.Active == _remote) SendHello(_remote);
        return true;
    }

    /// <summary>Gives up all routes, and returns whether a direct connection was closed.</summary>
    public bool Disconnect()
    {
        var routes = _routes.Disconnect();
        foreach (var route in routes)
        {
            if (route is PeerConnection connection) connection.Cut();
            else _ = _network.DisconnectIfSilent(_peer.Address);
        }
        return routes.Any(route => route is PeerConnection);
    }

    private void SendHello(ILinkRoute route) => route.Send(
        new NodeProtocol.Hello(
            _self.Cluster, _self.Node, _self.DataSet, _self.Start, _self.Process, _self.MaxClusterVersion, _self.Features,
            NodeProtocol.Runtime)
        {
            LastSeen = _peer.DescribeLastSeen(),
            SecretTag = _self.SecretTag,
        });

    private ILinkRoute RouteOf(PeerConnection? connection) => connection ?? _remote;

    private sealed class RemotingRoute(IActorRef remoteLink, IActorRef localLink) : ILinkRoute
    {
        public void Send(IWireMessage message) => remoteLink.Tell(message, localLink);
    }

    private void Add(PeerConnection connection)
    {
        _connections.Add(connection);
        _peer.Chain = connection.Chain;
    }
}
