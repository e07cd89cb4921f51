using Akka.Actor;
using Akka.Event;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Overload;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.Health;

/// <summary>
/// /user/kv/health: probes the peers that delay requests, answers their probes, and publishes the slow nodes of its
/// <see cref="HealthTable"/>. It never waits for the disk. While no request is unanswered and no node is suspect, it ticks only
/// once per gossip interval, or to measure the distance to other sites. Parent: the node supervisor.
/// A restart considers all nodes healthy.
/// </summary>
internal sealed class HealthActor : ReceiveActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ClusterContext _node;
    private readonly CurrentHealth _current;
    private readonly Func<ReplicaLag, Pressure> _onLag;
    private readonly HealthTable _table;
    private readonly List<PeerActivity> _peers = [];
    private readonly List<NodeId> _probes = [];
    private readonly Func<NodeId, bool> _isHealthy;
    private bool _isIdle;

    public HealthActor(ClusterContext node, Func<ReplicaLag, Pressure> onLag)
    {
        _node = node;
        _current = node.Peers.Health;
        _onLag = onLag;
        _table = new HealthTable(node.Self.Id, node.Settings.Timeouts.SlowNode);
        _isHealthy = member => node.IsReachable(member) && !_current.IsSlow(member);
        Receive<Tick>(_ => OnTick());
        Receive<Wake>(_ => OnWake());
        Receive<HealthProtocol.Probe>(OnProbe);
        Receive<HealthProtocol.LagReport>(report =>
        {
            _table.OnLagReport(report.From, Now);
            OnWake();
        });
        Receive<HealthProtocol.ProbeReply>(reply =>
        {
            _table.OnProbeReply(reply.From, reply.SentAt, reply.Storage, Now);
            if (reply.Storage.IsDamaged) OnWake();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(ClusterContext node, Func<ReplicaLag, Pressure> onLag) =>
        LocalProps.Of(() => new HealthActor(node, onLag));

    protected override void PreStart() => OnTick();

    private void OnProbe(HealthProtocol.Probe probe)
    {
        _node.Peers.Link(probe.From).Tell(new HealthProtocol.ProbeReply(_node.Self.Id, probe.SentAt, _node.Disk.Health));
        // A peer suspects this node, so it checks its own storage too.
        if (_node.Disk.Health is var own && (own.IsFull || own.Delay > _table.TickInterval)) OnWake();
    }

    private void OnWake()
    {
        if (_isIdle) Timers.StartSingleTimer(Tick.Instance, Tick.Instance, _table.TickInterval);
        _isIdle = false;
    }

    private void OnTick()
    {
        var now = Now;
        // Before the links are read, so that a request sent after that is not missed.
        _current.WakeOnActivity(Self);
        _peers.Clear();
        if (_node.Ring.Value is { } ring)
        {
            foreach (var member in ring.Members)
            {
                if (_node.Peers.Find(member.Id) is not { } peer) continue;
                var isRemote = ring.SiteOf(member.Id) != ring.SiteOf(_node.Self.Id);
                _peers.Add(peer.TakeActivity(_node.IsReachable(member.Id)) with { IsRemote = isRemote });
            }
        }
        _table.OnTick(_node.Disk.Health, _peers, now, _probes);
        foreach (var peer in _probes) _node.Peers.Link(peer).Tell(new HealthProtocol.Probe(_node.Self.Id, now));
        _probes.Clear();
        var distances = _current.Distances = _table.Distances;
        _current.Silent = _table.Silent;
        foreach (var peer in _peers)
        {
            if (peer.IsRemote && _table.IsLost(peer.Node, now)) Context.System.EventStream.Publish(new PeerLost(peer.Node));
        }
        if (_table.Slow != _current.Slow) Publish();
        var transit = _node.Ring.Value is { } current ? Transit.Of(current, distances, _isHealthy) : default;
        _current.IsCutOff = _table.IsCutOff;
        _current.Transit = transit;
        var pressure = _onLag(_table.Lag with { Transit = transit });
        _table.IsLoaded = pressure.IsLoaded;
        if (pressure.HasQueue) _table.OnOverload(now);
        if (pressure.SeesLag && _node.Ring.Value is not null) ReportLag();
        _isIdle = _table.IsIdle;
        var whenIdle = distances.IsEmpty ? _node.Settings.Timeouts.GossipInterval : _table.MeasureEvery;
        Timers.StartSingleTimer(Tick.Instance, Tick.Instance, _isIdle ? whenIdle : _table.TickInterval);
    }

    /// <summary>The writes that this node replicates were admitted by other nodes, which cannot see its backlog.</summary>
    private void ReportLag()
    {
        foreach (var peer in _peers)
        {
            if (peer.IsReachable) _node.Peers.Link(peer.Node).Tell(new HealthProtocol.LagReport(_node.Self.Id));
        }
    }

    private void Publish()
    {
        var before = _current.Slow;
        var after = _table.Slow;
        _current.Slow = after;
        Context.System.EventStream.Publish(AvailabilityChanged.Instance);
        foreach (var node in before.Keys.Union(after.Keys).Order())
        {
            if (!after.TryGetValue(node, out var reason)) _log.Info("Node {Node} is no longer slow", node);
            else if (!before.ContainsKey(node))
                _log.Warning(
                    "Node {Node} is slow: {Reason}. Other nodes lead its partitions if they can", node, reason.Describe());
        }
    }

    /// <summary>Published when a peer in another site has answered no probe for so long that it is unreachable.</summary>
    public sealed record PeerLost(NodeId Peer) : ILocalMessage;

    /// <summary>Makes an idle actor tick at its short interval again.</summary>
    public sealed class Wake : ILocalMessage
    {
        public static readonly Wake Instance = new();
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
