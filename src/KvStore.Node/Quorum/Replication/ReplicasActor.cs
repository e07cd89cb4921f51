using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;
using KvStore.Node.Images;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// /user/kv/replicas: the parent of this node's replica shards. It forwards each request to the replica of its partition, unless
/// the sender found that replica in the <see cref="ReplicaTable"/>. A failed shard restarts from the state on disk. An invariant
/// violation is escalated, and stops the node.
/// </summary>
internal sealed class ReplicasActor : ReceiveActor, IWithTimers
{
    /// <summary>The maximum number of requests that wait for a newer ring. Further requests are rejected.</summary>
    private const int MaxHeld = 10_000;

    private static readonly TimeSpan ClosingTimeout = TimeSpan.FromSeconds(8);

    /// <summary>Longer than gossip takes to deliver a ring whose direct announcement was lost.</summary>
    private static readonly TimeSpan HoldingTimeout = TimeSpan.FromSeconds(5);

    private readonly ReplicaContext _context;
    private readonly IActorRef?[] _replicas;
    private readonly Queue<(ReplicaProtocol.IReplicaRequest Request, Requester From, TimeSpan Since)> _held = new();
    private readonly HashSet<PartitionId> _awaited = [];
    private readonly HashSet<IActorRef> _closing = [];
    private RingEpoch _servedAt;
    private IActorRef? _readyRequester;
    private IActorRef? _closeRequester;
    private bool _isClean = true;

    public ReplicasActor(ReplicaContext context)
    {
        _context = context;
        _servedAt = context.Ring.Epoch;
        PartitionId[] primaries = [.. context.Ring.PartitionsOf(context.Self, context.Ring.Replicas)];
        _awaited.UnionWith(primaries);
        var shards = Enumerable.Range(0, context.Settings.Shards)
            .Select(number => Context.ActorOf(ReplicaShardActor.Props(context, number, primaries), $"shard-{number}")).ToList();
        _replicas = context.Table.Begin(context.Ring.PartitionCount, shards.Count);
        for (var i = _replicas.Length - 1; i >= 0; i--)
            Volatile.Write(ref _replicas[i], new HostedAddress(shards[i % shards.Count], new PartitionId(i)));
        // The most frequent messages are matched first.
        Receive<ReplicaProtocol.ReadReplica>(
            read => ReplicaOf(read.Partition).Forward(read), read => HasValidPartition(read) && !IsAhead(read));
        Receive<ReplicaProtocol.StoreReplica>(
            store => ReplicaOf(store.Partition).Forward(store), store => HasValidPartition(store) && !IsAhead(store));
        Receive<ReplicaMessages.MintReplica>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<ReplicaMessages.RunBatch>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<BatchProtocol.IReplicaBatch>(batch => { context.Table.Send(batch, Sender); });
        Receive<ReplicaProtocol.IReplicaRequest>(request => Hold(request, Requester.Of(Sender)), IsAhead);
        Receive<Delivery>(OnEntry);
        Receive<CurrentRing.RingChanged>(changed => OnRing(changed.Ring));
        Receive<HoldTimedOut>(_ => ReleaseHeld());
        Receive<ReplicaProtocol.FenceReplica>(_ => { }, IsTooEarly);
        Receive<ReplicaProtocol.IReplicaRequest>(request => ReplicaOf(request.Partition).Forward(request), HasValidPartition);
        Receive<HandoffMessages.IRequest>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<ReplicaMessages.DropCopy>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<ReplicaExchanges.Start>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<ReplicaRepair.Suspend>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<ReplicaRepair.Resume>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<ExportImage>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<ReplicaScrub.Check>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<ReplicaReaping.Start>(request => ReplicaOf(request.Partition).Forward(request));
        Receive<AntiEntropyActor.ReportIfIncomplete>(request =>
        {
            foreach (var child in Context.GetChildren()) child.Tell(request);
        });
        Receive<ReplicaMessages.ReplicaReady>(OnReady);
        Receive<GetReady>(_ =>
        {
            _readyRequester = Sender;
            ReplyIfReady();
        });
        Receive<StorageProtocol.StorageRestarted>(restarted =>
        {
            foreach (var child in Context.GetChildren()) child.Tell(restarted);
        });
        Receive<PeerLinkActor.MessagesLost>(lost => shards.ForEach(shard => shard.Tell(lost)));
        Receive<CloseReplicas>(_ => OnClose());
        Receive<ReplicaMessages.ShardClosed>(_ => { _closing.Remove(Sender); });
        Receive<Terminated>(OnTerminated);
        Receive<CloseTimedOut>(_ => ReportClosed(isClean: false));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(ReplicaContext context) => LocalProps.Of(() => new ReplicasActor(context));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(StorageProtocol.StorageRestarted));
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        Context.System.EventStream.Subscribe(Self, typeof(PeerLinkActor.MessagesLost));
    }

    protected override void PostStop()
    {
        _context.Table.End();
        Context.System.EventStream.Unsubscribe(Self);
    }

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    /// <summary>
    /// Returns true if the request should be held: its sender has a newer ring, which will reach this node soon.
    /// </summary>
    private bool IsAhead(ReplicaProtocol.IReplicaRequest request) =>
        HasValidPartition(request) && EpochOf(request) > _context.Ring.Epoch && _held.Count < MaxHeld;

    /// <summary>
    /// Returns true for a fence whose ring has not arrived, so that this node's role in it is unknown. The fence is held, and the
    /// ring usually follows within milliseconds. If it does not, the sender retries.
    /// </summary>
    private bool IsTooEarly(ReplicaProtocol.IReplicaRequest request) =>
        request is ReplicaProtocol.FenceReplica fence && fence.Epoch > _context.Ring.Epoch;

    /// <summary>Takes an entry of a batch, whose ring its shard did not have.</summary>
    private void OnEntry(Delivery entry)
    {
        var request = (ReplicaProtocol.IReplicaRequest)entry.Message;
        if (!HasValidPartition(request)) Unhandled(request);
        else if (IsAhead(request)) Hold(request, entry.From);
        else entry.From.Forward(request, ReplicaOf(request.Partition));
    }

    /// <summary>
    /// Holds a request until its ring arrives, because a rejection would leave the outcome of a write unknown. The sender has its
    /// own deadline, and tries other nodes if the wait is long.
    /// </summary>
    private void Hold(ReplicaProtocol.IReplicaRequest request, Requester from)
    {
        if (_held.Count == 0) Timers.StartSingleTimer(HoldTimedOut.Instance, HoldTimedOut.Instance, HoldingTimeout);
        _held.Enqueue((request, from, Now));
    }

    /// <summary>
    /// Releases the requests whose ring has arrived, and those that have waited too long, which their replica rejects.
    /// </summary>
    private void ReleaseHeld()
    {
        var now = Now; // read once, so that the timer below never gets a negative delay
        Timers.Cancel(HoldTimedOut.Instance);
        for (var count = _held.Count; count > 0; count--)
        {
            var held = _held.Dequeue();
            if (EpochOf(held.Request) > _context.Ring.Epoch && now - held.Since < HoldingTimeout) _held.Enqueue(held);
            else if (!IsTooEarly(held.Request)) held.From.Forward(held.Request, ReplicaOf(held.Request.Partition));
        }
        if (_held.TryPeek(out var next))
            Timers.StartSingleTimer(HoldTimedOut.Instance, HoldTimedOut.Instance, next.Since + HoldingTimeout - now);
    }

    /// <summary>
    /// Notifies the replicas of deleted buckets or a new generation, which nothing else announces to them. During a move, they
    /// apply each ring together, so that their fences share one sync.
    /// </summary>
    private void OnRing(Ring ring)
    {
        if (ring.IsChanging || ring.Buckets.GoneSince(_servedAt) is not null || ring.Epoch.Generation > _servedAt.Generation)
            foreach (var child in Context.GetChildren()) child.Tell(ReplicaMessages.FollowRing.Instance);
        _servedAt = ring.Epoch;
        ReleaseHeld();
    }

    private static RingEpoch EpochOf(ReplicaProtocol.IReplicaRequest request) => request switch
    {
        ReplicaProtocol.StoreReplica store => store.Epoch,
        ReplicaProtocol.ReadReplica read => read.Epoch,
        ReplicaProtocol.ListReplica list => list.Epoch,
        ReplicaProtocol.CountReplica count => count.Epoch,
        ReplicaProtocol.FenceReplica fence => fence.Epoch,
        _ => RingEpoch.None,
    };

    private IActorRef ReplicaOf(PartitionId partition) => _replicas[partition.Value]!;

    private bool HasValidPartition(ReplicaProtocol.IReplicaRequest request) => request.Partition.Value < _replicas.Length;

    private void OnReady(ReplicaMessages.ReplicaReady ready)
    {
        _awaited.Remove(ready.Partition);
        ReplyIfReady();
    }

    private void ReplyIfReady()
    {
        if (_awaited.Count > 0) return;
        _readyRequester?.Tell(Ready.Instance);
        _readyRequester = null;
    }

    private void OnClose()
    {
        if (_closeRequester is not null) return;
        _closeRequester = Sender;
        Timers.StartSingleTimer(CloseTimedOut.Instance, CloseTimedOut.Instance, ClosingTimeout);
        foreach (var child in Context.GetChildren())
        {
            _closing.Add(child);
            Context.Watch(child);
            child.Tell(ReplicaMessages.CloseReplica.Instance);
        }
        if (_closing.Count == 0) ReportClosed(isClean: true);
    }

    /// <summary>
    /// Marks the shutdown as unclean if a replica stopped without confirming its writes, so that the next start checks the data.
    /// </summary>
    private void OnTerminated(Terminated terminated)
    {
        if (_closing.Remove(terminated.ActorRef)) _isClean = false;
        if (!Context.GetChildren().Any()) ReportClosed(_isClean);
    }

    private void ReportClosed(bool isClean)
    {
        _closeRequester?.Tell(new ReplicasClosed(isClean));
        _closeRequester = null;
        Timers.CancelAll();
    }

    /// <summary>Requests a <see cref="Ready"/> reply once every replica of this node accepts requests.</summary>
    public sealed class GetReady : ILocalMessage
    {
        public static readonly GetReady Instance = new();
    }

    public sealed class Ready : ILocalMessage
    {
        public static readonly Ready Instance = new();
    }

    /// <summary>
    /// Part of a graceful shutdown: closes all replicas. The reply is <see cref="ReplicasClosed"/>, within a bounded time.
    /// </summary>
    public sealed class CloseReplicas : ILocalMessage
    {
        public static readonly CloseReplicas Instance = new();
    }

    /// <param name="IsClean">Whether every replica finished its work and saved its state.</param>
    public sealed record ReplicasClosed(bool IsClean) : ILocalMessage;

    private sealed class HoldTimedOut : ILocalMessage
    {
        public static readonly HoldTimedOut Instance = new();
    }

    private sealed class CloseTimedOut : ILocalMessage
    {
        public static readonly CloseTimedOut Instance = new();
    }
}
