using KvStore.Node;
using KvStore.Ports.Runtime;

namespace KvStore.Redis.Server.Failover;

/// <summary>
/// Leads Redis clients to a healthy node: it announces the events of Sentinel, and disconnects the clients that this node cannot
/// serve. Owned by the listeners' host, which runs it once. Any thread may use the other members.
/// <para>Invariant: a node that reaches a majority and the default bucket's quorums disconnects nobody.</para>
/// </summary>
internal sealed class ClientFailover
{
    /// <summary>Long enough for broken links to reconnect.</summary>
    private const int GraceTicks = 6;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly KvNode _node;
    private readonly RespConnections _connections;
    private readonly ServerChecks _checks = new();
    private volatile bool _wasReady;
    private long _isolatedTicks, _minorityTicks;
    private SentinelView? _announced;

    /// <param name="node">The node.</param>
    /// <param name="connections">The connections of its Redis ports, of which none is served yet.</param>
    /// <param name="masterName">The name for which Sentinel clients ask; empty if discovery is off.</param>
    public ClientFailover(KvNode node, RespConnections connections, string masterName)
    {
        _node = node;
        _connections = connections;
        MasterName = masterName;
        node.PubSub.ReservesSentinelChannels = masterName.Length > 0;
    }

    public string MasterName { get; }

    public bool IsIsolated => _node.Readiness.IsIsolated;

    public SentinelView View() => SentinelView.Of(_node);

    /// <summary>Costs nothing while the node is ready, and therefore notices a fault up to one tick late.</summary>
    public string? WhyNotReady() => _wasReady ? null : _node.Readiness.WhyNotReady();

    public async Task Run(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            _wasReady = _node.Readiness.Advertise();
            if (MasterName.Length > 0) AnnounceChanges();
            Disconnect();
            await _connections.Runtime.Time.Delay(Interval, stopping).IgnoringFailure();
        }
    }

    private void AnnounceChanges()
    {
        var view = View();
        // Clients keep their master until another one is named.
        if (view.Master is null) return;
        var before = _announced ?? view;
        foreach (var change in SentinelEvents.Between(MasterName, before, view)) _node.PubSub.Announce(change);
        var isCheckDue = _checks.OnView(before, view, Interval);
        if (isCheckDue) _node.PubSub.Local?.Deliver(ServerChecks.Request, patterns: []);
        _announced = view;
    }

    private void Disconnect()
    {
        _isolatedTicks = IsIsolated ? _isolatedTicks + 1 : 0;
        _minorityTicks = _node.Readiness.IsInMinority ? _minorityTicks + 1 : 0;
        if (Math.Max(_isolatedTicks, _minorityTicks) < GraceTicks) return;
        foreach (var session in _connections.Open.Where(MustLeave)) session.Close();
    }

    private bool MustLeave(RespSession session)
    {
        if (_isolatedTicks < GraceTicks) return session.IsBlocked && WaitsForMajority(session);
        // Most Sentinel clients ask for the master only when they connect, and they look like any other client.
        return session.IsBlocked || session.IsSubscribed || session.Tracking is not null
            || (_isolatedTicks == GraceTicks && MasterName.Length > 0 && session.Slots is null);
    }

    private bool WaitsForMajority(RespSession blocked) => _node.Ring.Buckets.Find(blocked.Selected) switch
    {
        { IsStrong: true } => true,
        { SplitBrainProtection: true } => blocked.Blocking is { IsRefused: true },
        _ => false,
    };
}
