using System.Text;
using KvStore.Core.PubSub;
using KvStore.Listeners.Resp.Slots;
using KvStore.Listeners.Runtime;
using KvStore.Node;

namespace KvStore.Listeners.Resp.Failover;

/// <summary>
/// Leads Redis clients to a healthy node: it announces a new Sentinel master, and disconnects the clients that this node cannot
/// serve. Owned by the listeners' host, which runs it once. Any thread may use the other members.
/// <para>Invariant: a node that reaches a majority and the default bucket's quorums disconnects nobody.</para>
/// </summary>
/// <param name="node">The node.</param>
/// <param name="connections">The connections of its Redis ports.</param>
/// <param name="masterName">The name for which Sentinel clients ask; empty if discovery is off.</param>
internal sealed class ClientFailover(KvNode node, RespConnections connections, string masterName)
{
    /// <summary>Long enough for broken links to reconnect.</summary>
    private const int GraceTicks = 6;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private static readonly Topic Switches = new(TopicKind.Channel, "+switch-master"u8.ToArray());

    private volatile bool _wasReady;
    private long _isolatedTicks, _minorityTicks;
    private SlotNode? _master;

    public string MasterName => masterName;

    public bool IsIsolated => node.Readiness.IsIsolated;

    public SentinelView View() => SentinelView.Of(node);

    /// <summary>Costs nothing while the node is ready, and therefore notices a fault up to one tick late.</summary>
    public string? WhyNotReady() => _wasReady ? null : node.Readiness.WhyNotReady();

    public async Task Run(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            _wasReady = node.Readiness.Advertise();
            if (masterName.Length > 0) AnnounceSwitch();
            Disconnect();
            await connections.Runtime.Time.Delay(Interval, stopping).IgnoringFailure();
        }
    }

    /// <summary>Each node tells only its own subscribers. Patterns are left out, because they belong to applications.</summary>
    private void AnnounceSwitch()
    {
        if (View().Master is not { } next) return;
        if (_master is { } last && last.Address != next.Address)
        {
            var text = Encoding.UTF8.GetBytes($"{masterName} {last.Host} {last.Port} {next.Host} {next.Port}");
            node.PubSub.Local?.Deliver(new Publication(Switches, text), []);
        }
        _master = next;
    }

    private void Disconnect()
    {
        _isolatedTicks = IsIsolated ? _isolatedTicks + 1 : 0;
        _minorityTicks = node.Readiness.IsInMinority ? _minorityTicks + 1 : 0;
        if (Math.Max(_isolatedTicks, _minorityTicks) < GraceTicks) return;
        foreach (var session in connections.Open.Where(MustLeave)) session.Close();
    }

    private bool MustLeave(RespSession session)
    {
        if (_isolatedTicks < GraceTicks) return session.IsBlocked && WaitsForMajority(session);
        // Most Sentinel clients ask for the master only when they connect, and they look like any other client.
        return session.IsBlocked || session.IsSubscribed || session.Tracking is not null
            || (_isolatedTicks == GraceTicks && masterName.Length > 0 && session.Slots is null);
    }

    private bool WaitsForMajority(RespSession blocked) => node.Ring.Buckets.Find(blocked.Selected) switch
    {
        { IsStrong: true } => true,
        { SplitBrainProtection: true } => blocked.Blocking is { IsRefused: true },
        _ => false,
    };
}
