using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// /user/kv/handoff: manages the partitions that are moving to or from this node. It routes each message to the child that runs
/// its step: an <see cref="ImageReceiverActor"/> takes a partition's image, and a <see cref="FillActor"/> what that lacks. A
/// partition's log moves by itself. A child of the node supervisor. A restart loses all state that is not on disk, and requesters
/// retry.
/// <para>Invariant: there is at most one child for each step, partition and epoch.</para>
/// </summary>
internal sealed class HandoffActor : ReceiveActor
{
    /// <summary>More fills than any move needs at once. Further requests are dropped, and their senders retry.</summary>
    private const int MaxFills = 1024;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HandoffContext _context;
    private readonly Dictionary<(PartitionId Partition, RingEpoch Epoch), IActorRef> _images = [];
    private readonly Dictionary<(PartitionId Partition, RingEpoch Epoch), IActorRef> _fills = [];
    private readonly Dictionary<PartitionId, ReplicaProtocol.PrepareImage> _awaitingRing = [];

    public HandoffActor(HandoffContext context)
    {
        _context = context;
        Receive<ReplicaProtocol.PrepareImage>(OnPrepareImage);
        Receive<ReplicaProtocol.FillReplica>(OnFill);
        Receive<ReplicaProtocol.MoveStrongData>(OnMoveStrongData);
        Receive<GetTransfers>(_ => Sender.Tell(CurrentTransfers()));
        Receive<CurrentRing.RingChanged>(changed => OnRing(changed.Ring));
        Receive<Terminated>(OnEnded);
    }

    public static Props Props(HandoffContext context) => LocalProps.Of(() => new HandoffActor(context));

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private Transfers CurrentTransfers()
    {
        var ring = _context.Ring.Value!;
        var outgoing =
            from partition in ring.Partitions
            where ring.PhaseOf(partition) == MovePhase.WriteBothReadOld
            from fill in PartitionMove.Of(ring, partition)!.Fills
            where fill.Sources.Contains(_context.Self)
            select new Outgoing(partition, fill.Receiver);
        return new Transfers([.. _images.Keys.Concat(_fills.Keys).Select(step => step.Partition).Distinct()], [.. outgoing]);
    }

    /// <summary>Stops the children whose phase has ended.</summary>
    private void OnRing(Ring ring)
    {
        foreach (var (image, child) in _images)
            if (!ImageMark.IsAwaited(ring, image.Partition, image.Epoch)) Context.Stop(child);
        var early = _awaitingRing.Values.ToList();
        _awaitingRing.Clear();
        foreach (var request in early) OnPrepareImage(request);
        foreach (var (fill, child) in _fills)
            if (ring.PhaseOf(fill.Partition) != MovePhase.WriteBothReadOld) Context.Stop(child);
    }

    private void OnPrepareImage(ReplicaProtocol.PrepareImage request)
    {
        // The request often overtakes its ring, and the move coordinator would repeat it only at its next tick.
        var ring = _context.Ring.Value!;
        if (request.Partition.Value >= ring.PartitionCount) return;
        if (ring.Epoch < request.Epoch) _awaitingRing[request.Partition] = request;
        if (!ImageMark.IsAwaited(ring, request.Partition, request.Epoch)) return;
        var step = (request.Partition, request.Epoch);
        if (!_images.TryGetValue(step, out var child))
        {
            child = Context.Watch(Context.ActorOf(ImageReceiverActor.Props(_context, request.Partition, request.Epoch)));
            _images.Add(step, child);
        }
        child.Forward(request);
    }

    private void OnFill(ReplicaProtocol.FillReplica fill)
    {
        var step = (fill.Partition, fill.Epoch);
        if (!_fills.TryGetValue(step, out var child))
        {
            if (_fills.Count >= MaxFills) return;
            foreach (var old in _fills.Where(entry => entry.Key.Partition == fill.Partition && entry.Key.Epoch < fill.Epoch)
                .ToArray())
                Context.Stop(old.Value);
            child = Context.Watch(Context.ActorOf(FillActor.Props(_context, fill)));
            _fills.Add(step, child);
            _log.Info("Partition {Partition} moves here from {Sources}, for epoch {Epoch}", fill.Partition,
                string.Join(", ", fill.Sources), fill.Epoch);
        }
        child.Forward(fill);
    }

    private void OnMoveStrongData(ReplicaProtocol.MoveStrongData ask)
    {
        var ring = _context.Ring.Value!;
        if (ring.Epoch < ask.Epoch || ring.PhaseOf(ask.Partition) != MovePhase.WriteBothReadOld) return;
        _context.Logs.For(ask.Partition).Tell(ask);
    }

    private void OnEnded(Terminated ended)
    {
        foreach (var image in _images.Where(entry => entry.Value.Equals(ended.ActorRef)).ToArray()) _images.Remove(image.Key);
        foreach (var fill in _fills.Where(entry => entry.Value.Equals(ended.ActorRef)).ToArray()) _fills.Remove(fill.Key);
    }

    /// <summary>Requests <see cref="Transfers"/>.</summary>
    public sealed class GetTransfers : ILocalMessage
    {
        public static readonly GetTransfers Instance = new();
    }

    /// <summary>The incoming and outgoing transfers of this node.</summary>
    public sealed record Transfers(IReadOnlyList<PartitionId> In, IReadOnlyList<Outgoing> Out);

    /// <summary>A fill of which this node is a source.</summary>
    public sealed record Outgoing(PartitionId Partition, NodeId Receiver);
}
