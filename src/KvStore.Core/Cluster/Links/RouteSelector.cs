namespace KvStore.Core.Links;

/// <summary>
/// Selects a link's route to its peer: a direct connection opened by either side, or remoting if the peer does not accept direct
/// connections.
/// <para>Owned by the link's actor, alongside its <see cref="PeerLink{TAsk}"/>; not thread-safe.</para>
/// <para>Invariants: (1) an open link sends only on the route on which the peer replied to a hello, so the route is known to work
/// in both directions and the parts of a message stay in order; (2) a hello is sent on every route that is up, so either of two
/// simultaneous connections can be used and a silently dead one causes no delay; (3) if no route is up, a hello triggers one
/// connection attempt at a time, and remoting is up only after an attempt has shown that the peer accepts no direct connections;
/// (4) no hello is sent on an inbound connection until the peer's hello on it has been accepted, and only a few such connections
/// are kept; (5) no other route becomes active until the active one has been drained and closed.</para>
/// </summary>
/// <param name="remoting">The remoting route, which always exists.</param>
/// <typeparam name="TRoute">The handle through which messages are sent.</typeparam>
internal sealed class RouteSelector<TRoute>(TRoute remoting)
    where TRoute : class
{
    /// <summary>The maximum number of connections: one opened by each side, plus two that may have failed undetected.</summary>
    private const int MaxConnections = 4;

    private readonly List<TRoute> _up = [];
    private readonly List<TRoute> _inbound = [];

    /// <summary>The connections on which this side has stopped sending, and whether the peer has stopped too.</summary>
    private readonly Dictionary<TRoute, bool> _draining = [];
    private TRoute? _lastReceivedOn;
    private bool _isConnecting;

    /// <summary>The route that the open link sends on; null while the link is not open.</summary>
    public TRoute? Active { get; private set; }

    /// <summary>The routes on which a hello is sent.</summary>
    public IReadOnlyList<TRoute> Up => _up;

    /// <summary>Whether a direct connection is up, regardless of the handshake.</summary>
    public bool HasConnection => _up.Exists(route => route != remoting);

    /// <summary>Returns whether the caller must open a connection for a hello. If so, it must report the outcome.</summary>
    public bool TryConnect()
    {
        if (_isConnecting || _up.Count > 0)
            return false;
        return _isConnecting = true;
    }

    /// <summary>Records that the outbound connection is up. The caller then sends a hello on it.</summary>
    public void OnConnected(TRoute connection)
    {
        _isConnecting = false;
        MarkUp(connection);
    }

    /// <summary>
    /// Records that the peer listens but accepts no direct connections. Returns whether to send a hello through remoting.
    /// </summary>
    public bool OnDirectUnsupported()
    {
        _isConnecting = false;
        return UseRemoting();
    }

    /// <summary>
    /// Adds remoting for a process that is known to accept no direct connections. Returns false if a route is up already.
    /// </summary>
    public bool UseRemoting()
    {
        if (_up.Count > 0)
            return false;
        _up.Add(remoting);
        return true;
    }

    /// <summary>Records that the connection attempt failed. Returns whether no other route is up.</summary>
    public bool OnUnreachable()
    {
        _isConnecting = false;
        return _up.Count == 0;
    }

    /// <summary>
    /// Records an inbound connection that claims to be from the peer. If there are too many, returns an older one to close.
    /// </summary>
    public TRoute? OnAccepted(TRoute connection)
    {
        _inbound.Add(connection);
        if (_inbound.Count + _up.Count <= MaxConnections)
            return null;
        var oldest = _inbound.Count > 1 ? _inbound[0] : _up.Find(route => route != Active && route != _lastReceivedOn);
        if (oldest is not null)
            Drop(oldest);
        return oldest;
    }

    /// <summary>Records that the link has accepted a hello on this route.</summary>
    public void OnHandshake(TRoute route)
    {
        if (_inbound.Remove(route))
            MarkUp(route);
    }

    /// <summary>Whether a reply to a hello on this route counts. While the link is open, only its own route does.</summary>
    public bool Counts(TRoute route) => _up.Contains(route) && (Active ?? route) == route;

    /// <summary>Records that the link is open because the peer replied on this route.</summary>
    public void OnOpened(TRoute route) => Active = route;

    /// <summary>Records that the link is no longer open.</summary>
    public void OnClosed()
    {
        Active = null;
        _lastReceivedOn = null;
    }

    /// <summary>Records that a batch arrived on this route.</summary>
    public void OnReceived(TRoute route) => _lastReceivedOn = route;

    /// <summary>Stops using a connection that is about to be closed. Returns false if it was not in use.</summary>
    public bool Drain(TRoute connection) => Drop(connection) && _draining.TryAdd(connection, false);

    /// <summary>Records that the peer has sent its last batch on a connection. This side stops using it too.</summary>
    public void OnPeerDrained(TRoute connection)
    {
        if (Drop(connection) || _draining.ContainsKey(connection))
            _draining[connection] = true;
    }

    /// <summary>
    /// Removes a route that has ended. Returns whether messages may have been lost or the peer is gone. A direct connection that
    /// neither side has used, or that both have drained, loses nothing.
    /// </summary>
    public bool OnLost(TRoute route)
    {
        var isLoss = route == Active || route == _lastReceivedOn;
        if (!_draining.Remove(route, out var isDrained))
            return Drop(route) && (isLoss || route == remoting);
        if (isDrained && route == Active)
            Active = null;
        return isLoss && !isDrained;
    }

    /// <summary>Removes all routes and returns them for the caller to close.</summary>
    public IReadOnlyList<TRoute> Disconnect()
    {
        List<TRoute> all = [.. _up, .. _inbound, .. _draining.Keys];
        _draining.Clear();
        _up.Clear();
        _inbound.Clear();
        return all;
    }

    /// <summary>Adds a direct connection. It replaces remoting, unless the open link uses remoting.</summary>
    private void MarkUp(TRoute connection)
    {
        _up.Add(connection);
        if (Active != remoting)
            _up.Remove(remoting);
    }

    private bool Drop(TRoute route) => _up.Remove(route) | _inbound.Remove(route);
}
