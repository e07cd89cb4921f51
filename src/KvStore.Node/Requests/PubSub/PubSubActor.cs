using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.PubSub;
using KvStore.Node.Actors;
using KvStore.Node.Health;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.PubSub;

/// <summary>
/// /user/kv/pubsub: carries the batches of the <see cref="PubSubHub"/> over the links, and tells it which peers are connected. It
/// has a timer only while a batch is unacknowledged. Parent: the node supervisor. A restart loses no state.
/// </summary>
internal sealed class PubSubActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    private readonly ClusterContext _node;
    private readonly PubSubHub _hub;
    private readonly List<(NodeId To, PubSubBatch Batch)> _batches = [];
    private bool _isTickScheduled, _isRestarting;

    public PubSubActor(ClusterContext node, PubSubHub hub)
    {
        _node = node;
        _hub = hub;
        Receive<Flush>(_ => Send());
        Receive<PubSubProtocol.PubSubEnvelope>(OnBatch);
        Receive<PubSubProtocol.PubSubAck>(ack =>
        {
            _hub.OnAck(ack);
            Send();
        });
        Receive<Tick>(_ =>
        {
            _isTickScheduled = false;
            Send();
        });
        Receive<PeersChanged>(_ => OnPeersChanged());
        Receive<AvailabilityChanged>(_ => OnPeersChanged());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ClusterContext node, PubSubHub hub) => LocalProps.Of(() => new PubSubActor(node, hub));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(AvailabilityChanged));
        _hub.Attach(Self);
        OnPeersChanged();
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _isRestarting = true;
        base.PreRestart(reason, message);
    }

    protected override void PostStop()
    {
        if (_isRestarting) return;
        _hub.Attach(null);
        // Releases the commands that wait for a peer.
        _hub.OnPeers([]);
    }

    private void OnBatch(PubSubProtocol.PubSubEnvelope envelope)
    {
        var (from, batch) = envelope;
        var applied = _hub.OnBatch(from, batch);
        if (applied > 0)
            _node.Peers.Link(from).Tell(new PubSubProtocol.PubSubAck(_node.Self.Id, batch.From, batch.To, applied));
        Send();
    }

    private void OnPeersChanged()
    {
        if (_node.Ring.Value is not { } ring) return;
        _hub.OnPeers(
        [
            .. from member in ring.Members
               let peer = _node.Peers.Find(member.Id)
               where peer is not null
               let isLinked = peer.IsOpen
               select new PubSubPeer(member.Id, peer.Process, isLinked, isLinked && _node.Reachability.IsUnsuspected(member.Id)),
        ]);
        Send();
    }

    private void Send()
    {
        var awaitsAck = _hub.Flush(Context.System.Scheduler.MonotonicClock, _node.Peers.Distances, _batches);
        foreach (var (to, batch) in _batches) _node.Peers.Link(to).Tell(new PubSubProtocol.PubSubEnvelope(_node.Self.Id, batch));
        _batches.Clear();
        if (!awaitsAck || _isTickScheduled) return;
        _isTickScheduled = true;
        Timers.StartSingleTimer(Tick.Instance, Tick.Instance, TickInterval);
    }

    /// <summary>Sent by the hub when it has something to send.</summary>
    public sealed class Flush : ILocalMessage
    {
        public static readonly Flush Instance = new();
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
