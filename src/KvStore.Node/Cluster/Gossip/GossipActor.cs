using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Binary;
using KvStore.Core.Clocks;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Clocks;
using KvStore.Node.Health;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Gossip;

/// <summary>
/// /user/kv/gossip: exchanges heartbeats and clock readings, and publishes which nodes are reachable. A broken connection makes a
/// peer unreachable immediately; missed heartbeats do so after a per-peer threshold. Parent: the node supervisor. A restart keeps
/// only the clock readings and the heartbeat count. That is safe: no peer is suspected until it misses heartbeats again.
/// </summary>
internal sealed class GossipActor : ReceiveActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly GossipTable _table;
    private readonly Peers _peers;
    private readonly IActorRef _ringOwner;
    private readonly CurrentReachability _reachability;
    private readonly CurrentDescriptions _descriptions;
    private readonly TimeSpan _interval;
    private readonly List<GossipEffect> _effects = [];
    private readonly HeartbeatCounter _beats;
    private readonly ClockExchange _clocks;
    private readonly PeerPositions _positions;

    public GossipActor(ClusterContext node, IActorRef ringOwner, IActorRef storage, HeartbeatCounter beats)
    {
        _positions = new PeerPositions(node, storage);
        _beats = beats;
        _descriptions = node.Descriptions;
        _peers = node.Peers;
        _reachability = node.Reachability;
        _interval = node.Settings.Timeouts.GossipInterval;
        _ringOwner = ringOwner;
        _clocks = new ClockExchange(node.Clock, node.Ring, node.Peers, _log);
        var ring = node.Ring.Value!;
        var heartbeat = new Heartbeat(
            node.Self.Id, node.Start.Number, beats.Last, node.Self.Address, ring.Epoch, Load: 0, Suspects: [])
        {
            Description = NodeSafety.OwnDescription(node),
        };
        _table = new GossipTable(heartbeat, new GossipOptions { Interval = _interval });
        _table.OnRing(ring, Now);
        Receive<CurrentRing.RingChanged>(changed => _table.OnRing(changed.Ring, Now));
        Receive<Beat>(_ => Do(() =>
        {
            _table.OnDescribed(NodeSafety.OwnDescription(node), _effects);
            _table.OnSynced(node.Disk.Position);
            foreach (var beat in _table.Heartbeats) ReportDataSet(beat.Node);
            _table.OnTick(Now, NextRandom(), _effects);
            _reachability.Absent = Absences.Find(node.Ring.Value!, _table.Reachability, _table.Heartbeats);
            _table.OfferTo(_clocks.Unread, _effects);
            _clocks.Compare(_table.Reachability);
        }));
        Receive<GossipProtocol.Gossip>(OnGossip);
        Receive<GetHeartbeats>(_ => Sender.Tell(_table.Heartbeats.Select(StatusOf).ToImmutableArray()));
        Receive<Connected>(m => Do(() =>
        {
            _table.OnConnected(m.Peer, Now, _effects);
            _table.OfferTo(_clocks.Unread.Where(peer => peer == m.Peer), _effects);
        }));
        Receive<HealthActor.PeerLost>(m => Do(() => _table.OnProbesLost(m.Peer, Now, _effects)));
        Receive<ConnectionLost>(m => Do(() => _table.OnConnectionLost(m.Peer, Now, _effects)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(ClusterContext node, IActorRef ringOwner, IActorRef storage)
    {
        var beats = new HeartbeatCounter();
        return LocalProps.Of(() => new GossipActor(node, ringOwner, storage, beats));
    }

    protected override void PreStart()
    {
        _reachability.Publish(_table.Reachability); // discards the view from before a restart
        _descriptions.Publish(_table.Descriptions);
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        Context.System.EventStream.Subscribe(Self, typeof(HealthActor.PeerLost));
        Timers.StartPeriodicTimer(Beat.Instance, Beat.Instance, TimeSpan.Zero, _interval);
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <summary>Phi is unbounded, and values far above the threshold add no information, so it is clamped.</summary>
    private ReportProtocol.HeartbeatStatus StatusOf(Heartbeat beat) =>
        new(beat.Node, beat.Count, (long)(100 * Math.Clamp(_table.Phi(beat.Node, Now), 0, 99)));

    private void OnGossip(GossipProtocol.Gossip gossip)
    {
        Do(() => _table.OnMessage(gossip.From, gossip.Message, Now, _effects), answered: gossip.Clock);
        _clocks.OnMessage(gossip.From, gossip.Clock, _table.Reachability);
        _positions.OnHeartbeats(_table.Heartbeats, Now);
        foreach (var beat in HeartbeatsIn(gossip.Message)) _peers.Find(beat.Node)?.OnHeartbeat();
    }

    private static ImmutableArray<Heartbeat> HeartbeatsIn(GossipMessage message) => message switch
    {
        GossipMessage.Exchange exchange => exchange.Newer,
        GossipMessage.Rest rest => rest.Newer,
        _ => [],
    };

    /// <summary>A link that has never met its peer would admit it even after the loss of its data.</summary>
    private void ReportDataSet(NodeId peer)
    {
        if (_peers.Find(peer) is { StartRecord: null } && _table.Descriptions.GetValueOrDefault(peer) is { DataSet: > 0 } known)
            _peers.Link(peer).Tell(new PeerLinkActor.DataSetReported(known.DataSet));
    }

    private void Do(Action step, ClockStamp? answered = null)
    {
        step();
        foreach (var effect in _effects) Perform(effect, answered);
        _effects.Clear();
    }

    private void Perform(GossipEffect effect, ClockStamp? answered)
    {
        switch (effect)
        {
            case GossipEffect.Send send:
                _peers.Link(send.To)
                    .Tell(new GossipProtocol.Gossip(_peers.Self, send.Message) { Clock = _clocks.Stamp(answered) });
                break;
            case GossipEffect.ReachabilityChanged changed:
                _reachability.Publish(changed.Reachability);
                Context.System.EventStream.Publish(AvailabilityChanged.Instance);
                _log.Info("Unreachable nodes: {Nodes}", changed.Reachability.Unreachable.IsEmpty
                    ? "none" : string.Join(", ", changed.Reachability.Unreachable.Order()));
                break;
            case GossipEffect.DescriptionsChanged changed:
                _descriptions.Publish(changed.Descriptions);
                break;
            case GossipEffect.PeerStarted started:
                _log.Info("Node {Node} has started ({Start}) at {Address}", started.Peer, started.Start, started.Address);
                Context.System.EventStream.Publish(new PeerStarted(started.Peer, started.Start, started.Address));
                ReportDataSet(started.Peer);
                break;
            case GossipEffect.NewerRingSeen seen:
                _ringOwner.Tell(new RingCommands.EpochSeen(seen.Peer, seen.Epoch));
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>
    /// Returns a number for choosing peers. It differs for each heartbeat and node, and is deterministic so that runs are
    /// reproducible.
    /// </summary>
    private ulong NextRandom()
    {
        Span<byte> bytes = stackalloc byte[NodeId.Size + sizeof(ulong)];
        _peers.Self.Write(bytes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[NodeId.Size..], _beats.Next());
        return StableHash.Of(bytes);
    }

    /// <summary>
    /// Published on the event stream when a node gossips from HOST:PORT with a higher start number than any seen before.
    /// </summary>
    public sealed record PeerStarted(NodeId Node, uint Start, string HostAndPort) : ILocalMessage;

    /// <summary>Sent by a link when it has connected to its peer.</summary>
    public sealed record Connected(NodeId Peer) : ILocalMessage;

    /// <summary>Sent by a link when its connection broke or cannot be established.</summary>
    public sealed record ConnectionLost(NodeId Peer) : ILocalMessage;

    /// <summary>Requests an array of <see cref="ReportProtocol.HeartbeatStatus"/>.</summary>
    public sealed class GetHeartbeats : ILocalMessage
    {
        public static readonly GetHeartbeats Instance = new();
    }

    private sealed class Beat : ILocalMessage
    {
        public static readonly Beat Instance = new();
    }
}

/// <summary>
/// Counts this process's heartbeats. Owned by the gossip actor, and kept across its restarts: peers would ignore a reset count
/// until it had passed the one that they hold for this start.
/// </summary>
internal sealed class HeartbeatCounter
{
    /// <summary>A count at least as high as any that was sent.</summary>
    public ulong Last { get; private set; }

    /// <summary>Increments the count, before a heartbeat is sent.</summary>
    public ulong Next() => ++Last;
}
