using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Latches;
using KvStore.Core.RollingUpgrade;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Health;
using KvStore.Node.Links;
using KvStore.Wire;
using static KvStore.Wire.LatchProtocol;

namespace KvStore.Node.Latches;

/// <summary>
/// /user/kv/latches: exchanges the claims, grants and releases of the node's <see cref="LatchTable"/> with all other nodes, and
/// ends the waits for those that fail. It stores nothing, and the table outlives its restarts.
/// </summary>
internal sealed class LatchesActor : ReceiveActor, IWithTimers
{
    /// <summary>The interval of its checks while runs exist. A node that has been awaited this long must reply.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    private readonly RequestContext _context;
    private readonly NodeLatches _latches;
    private readonly IdlePeers _idle = new();
    private bool _isTicking;

    public LatchesActor(RequestContext context, NodeLatches latches)
    {
        _context = context;
        _latches = latches;
        Receive<LatchUpdate>(OnUpdate);
        Receive<Flush>(_ => Send());
        Receive<Tick>(_ => OnTick());
        Receive<PeerLinkActor.MessagesLost>(OnMessagesLost);
        Receive<AvailabilityChanged>(_ => _idle.Clear());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RequestContext context, NodeLatches latches) =>
        LocalProps.Of(() => new LatchesActor(context, latches));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(PeerLinkActor.MessagesLost));
        Context.System.EventStream.Subscribe(Self, typeof(AvailabilityChanged));
        Send();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void OnUpdate(LatchUpdate update)
    {
        var wakes = _idle.OnUpdate(update.From, update.IdleAt, update.Claims.AsSpan());
        using (var access = _latches.Open())
        {
            var now = _context.Alarms.Now;
            foreach (var stamp in update.Released) access.Table.OnReleased(update.From, stamp);
            foreach (var stamp in update.Granted) access.Table.OnGranted(update.From, stamp);
            foreach (var claim in update.Claims) access.Table.OnAnnounced(update.From, claim, now);
        }

        // In the reply, the grant could overtake the claims that have not waited for the node.
        if (wakes) Send();
        if (update.NeedsReply) Sender.Tell(ReplyTo(update.From), ActorRefs.NoSender);
        TickWhileBusy();
    }

    private LatchUpdate ReplyTo(NodeId peer)
    {
        using var access = _latches.Open();
        return new LatchUpdate(_context.Self, Released: [], access.Table.TakeGrants(peer), Claims: [], NeedsReply: false)
        {
            IdleAt = IdleReportFor(peer, access),
        };
    }

    /// <summary>Within a site, the round trip that being idle saves is too short to be worth a wake-up.</summary>
    private ulong IdleReportFor(NodeId peer, NodeLatches.Access access) =>
        _context.Peers.Distances.IsRemote(peer) ? access.ReportIdle() : 0;

    private void OnMessagesLost(PeerLinkActor.MessagesLost lost)
    {
        _idle.Clear();
        using var access = _latches.Open();
        access.Table.Forget(lost.Peer);
    }

    private void OnTick()
    {
        _isTicking = false;
        SortedSet<NodeId> awaited;
        using (var access = _latches.Open())
        {
            access.Table.Expire(_context.Alarms.Now);
            awaited = access.Table.AwaitedSince(_context.Alarms.Now - TickInterval);
            foreach (var node in awaited.Where(IsSilent)) access.Table.Forget(node);
        }

        // Only an unanswered request shows that a node has frozen.
        Send(asked: awaited);
    }

    private void Send(SortedSet<NodeId>? asked = null)
    {
        var peers = Peers();
        using (var access = _latches.Open())
        {
            var claims = access.Table.Announce(peers.FindAll(peer => !IsSilent(peer)), _idle);
            var released = access.Table.TakeReleases();
            foreach (var peer in peers)
            {
                var needsReply = !claims.IsEmpty || asked?.Contains(peer) == true;
                var update = new LatchUpdate(_context.Self, released, access.Table.TakeGrants(peer), claims, needsReply);
                if (update.IsEmpty) continue;
                update = update with { IdleAt = IdleReportFor(peer, access) };
                _context.Peers.Link(peer).Tell(update, needsReply ? Self : ActorRefs.NoSender);
            }

            access.Table.DropGrants();
        }

        TickWhileBusy();
    }

    private void TickWhileBusy()
    {
        if (_isTicking || !_latches.HasRuns) return;
        _isTicking = true;
        Timers.StartSingleTimer(Tick.Instance, Tick.Instance, TickInterval);
    }

    /// <summary>Returns the other members that this node can reach.</summary>
    private List<NodeId> Peers()
    {
        var ring = _context.Ring;
        List<NodeId> peers = [];
        if (!Version7.SharesLatches(ring.Level)) return peers;
        foreach (var member in ring.Members)
        {
            if (IsReachable(member.Id)) peers.Add(member.Id);
        }

        return peers;
    }

    private bool IsReachable(NodeId node) => _context.Peers.IsLinked(node) && _context.IsRoutable(node);

    /// <summary>A node that is slow because of its disk still replies, and its clients still need their order.</summary>
    private bool IsSilent(NodeId node)
    {
        if (!IsReachable(node)) return true;
        if (!_context.IsSlow(node)) return false;
        var patience = _context.Timeouts.SlowNode + _context.Peers.Distances.AllowanceFor(node);
        return _context.Alarms.Now - _context.Peers.Find(node)?.OldestRequestAt >= patience;
    }

    /// <summary>The table has updates for the other nodes.</summary>
    public sealed class Flush : ILocalMessage
    {
        public static readonly Flush Instance = new();
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
