using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Binary;
using KvStore.Core.HandoffStreams;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Node.HandoffStreams;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// /user/kv/handoff: manages the partitions that are moving to or from this node. It routes each message to the child that runs
/// its step: an <see cref="ImageReceiverActor"/> takes a partition's image, and a <see cref="FillActor"/> what that lacks. At old
/// cluster versions, a <see cref="SourceActor"/> streams a partition, and a <see cref="RegisterMoveActor"/> writes registers to
/// the new primaries. A partition's log moves by itself. A child of the node supervisor. A restart loses all state that is not on
/// disk, and requesters retry.
/// <para>Invariant: there is at most one child for each step, partition, epoch, direction and peer.</para>
/// </summary>
internal sealed class HandoffActor : ReceiveActor
{
    /// <summary>More streams than any move needs at once. Further requests are dropped, and their senders retry.</summary>
    private const int MaxStreams = 1024;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HandoffContext _context;
    private readonly Dictionary<(PartitionId Partition, RingEpoch Epoch), IActorRef> _images = [];
    private readonly Dictionary<(PartitionId Partition, RingEpoch Epoch), IActorRef> _fills = [];
    private readonly Dictionary<PartitionId, ReplicaProtocol.PrepareImage> _awaitingRing = [];
    private readonly Dictionary<(PartitionId Partition, RingEpoch Epoch), IActorRef> _registerMoves = [];
    private readonly Dictionary<HandoffId, IActorRef> _sources = [];
    private readonly StrongBox<int> _sourceCount = new();
    private ulong _randomCounter;

    public HandoffActor(HandoffContext context)
    {
        _context = context;
        Receive<ReplicaProtocol.PrepareImage>(OnPrepareImage);
        Receive<ReplicaProtocol.FillReplica>(OnFill);
        Receive<ReplicaProtocol.MoveStrongData>(OnMoveStrongData);
        Receive<NodeProtocol.HandoffEnvelope>(OnEnvelope);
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
            select new HandoffId(partition, _context.Self, fill.Receiver, ring.EpochOf(partition));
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
        foreach (var (keys, child) in _registerMoves)
            if (ring.PhaseOf(keys.Partition) != MovePhase.WriteBothReadOld) Context.Stop(child);
        foreach (var (source, child) in _sources)
            if (ring.PhaseOf(source.Partition) != MovePhase.WriteBothReadOld) Context.Stop(child);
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
        var stream = (fill.Partition, fill.Epoch);
        if (!_fills.TryGetValue(stream, out var child))
        {
            if (IsFull()) return;
            foreach (var old in _fills.Where(entry => entry.Key.Partition == fill.Partition && entry.Key.Epoch < fill.Epoch)
                .ToArray())
                Context.Stop(old.Value);
            child = Context.Watch(Context.ActorOf(FillActor.Props(_context, fill, NextRandom())));
            _fills.Add(stream, child);
            _log.Info("Partition {Partition} moves here from {Sources}, for epoch {Epoch}", fill.Partition,
                string.Join(", ", fill.Sources), fill.Epoch);
        }
        child.Forward(fill);
    }

    private void OnMoveStrongData(ReplicaProtocol.MoveStrongData ask)
    {
        var (ring, keys) = (_context.Ring.Value!, (ask.Partition, ask.Epoch));
        if (ring.Epoch < ask.Epoch || ring.PhaseOf(ask.Partition) != MovePhase.WriteBothReadOld) return;
        if (ring.LogsSince is not null)
        {
            _context.Logs.For(ask.Partition).Tell(ask);
            return;
        }
        if (!ring.Buckets.HasStrong)
        {
            // A strong bucket that is created later writes to the old and the new primaries from its first key on.
            _context.Announce(new ReplicaProtocol.StrongDataMoved(_context.Self, ask.Partition, ask.Epoch));
            return;
        }
        if (!_registerMoves.TryGetValue(keys, out var child))
        {
            if (IsFull()) return;
            child = _registerMoves[keys] = Context.Watch(Context.ActorOf(RegisterMoveActor.Props(_context, ask)));
        }
        child.Forward(ask);
    }

    private void OnEnvelope(NodeProtocol.HandoffEnvelope envelope)
    {
        var handoff = envelope.Message.Handoff;
        if (handoff.Receiver == _context.Self && handoff.Source == envelope.From)
        {
            if (_fills.TryGetValue((handoff.Partition, handoff.Epoch), out var fill)) fill.Forward(envelope);
        }
        else if (handoff.Source == _context.Self && handoff.Receiver == envelope.From)
        {
            SourceOf(handoff, envelope.Message)?.Forward(envelope);
        }
    }

    private IActorRef? SourceOf(HandoffId handoff, HandoffMessage message)
    {
        if (_sources.TryGetValue(handoff, out var known)) return known;
        if (message is not HandoffMessage.Request || IsFull()) return null;
        Volatile.Write(ref _sourceCount.Value, _sources.Count + 1);
        return _sources[handoff] = Context.Watch(Context.ActorOf(SourceActor.Props(_context.Streams, handoff, _sourceCount)));
    }

    private bool IsFull() => _fills.Count + _registerMoves.Count + _sources.Count >= MaxStreams;

    private void OnEnded(Terminated ended)
    {
        foreach (var image in _images.Where(entry => entry.Value.Equals(ended.ActorRef)).ToArray()) _images.Remove(image.Key);
        foreach (var fill in _fills.Where(entry => entry.Value.Equals(ended.ActorRef)).ToArray()) _fills.Remove(fill.Key);
        foreach (var keys in _registerMoves.Where(entry => entry.Value.Equals(ended.ActorRef)).ToArray())
            _registerMoves.Remove(keys.Key);
        foreach (var source in _sources.Where(entry => entry.Value.Equals(ended.ActorRef)).ToArray()) _sources.Remove(source.Key);
        Volatile.Write(ref _sourceCount.Value, _sources.Count);
    }

    /// <summary>
    /// Returns the seed of a fill's session ids. It differs for each fill and each start, and is deterministic.
    /// </summary>
    private ulong NextRandom()
    {
        Span<byte> bytes = stackalloc byte[NodeId.Size + sizeof(uint) + sizeof(ulong)];
        _context.Self.Write(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[NodeId.Size..], _context.Disk.Data.StartNumber);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[(NodeId.Size + sizeof(uint))..], ++_randomCounter);
        return StableHash.Of(bytes);
    }

    /// <summary>Requests <see cref="Transfers"/>.</summary>
    public sealed class GetTransfers : ILocalMessage
    {
        public static readonly GetTransfers Instance = new();
    }

    /// <summary>The incoming and outgoing transfers of this node.</summary>
    public sealed record Transfers(IReadOnlyList<PartitionId> In, IReadOnlyList<HandoffId> Out);
}
