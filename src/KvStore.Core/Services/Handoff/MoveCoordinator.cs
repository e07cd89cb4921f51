using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Handoff;

/// <summary>
/// Executes a committed ring change. It moves a limited number of partitions at a time, each in three epochs (write both and read
/// old, write both and read new, done), and finally proposes the settled ring. Before its first epoch, a partition's new
/// primaries take an image of it. The coordinator has no durable state: a successor queries all nodes again. Two concurrent
/// coordinators are safe because only the ring log decides; the slower one's proposals fail.
/// <para>Owned by the ring actor; not thread-safe.</para>
/// <para>Invariants: (1) a phase is proposed only after all live old and new primaries, and a majority of the old ones, have
/// fenced and drained the previous phase; (2) a fill is requested only after the fence, so that every write reaches the new
/// primary directly or through the fill; (3) reads switch to the new primaries only after all are durably filled and a majority
/// of the old ones has moved the strong keys; (4) replies from before an epoch that this coordinator missed are discarded,
/// because they may belong to another change.</para>
/// <para>These are statements about other nodes, so they are not asserted here. <c>MoveCoordinatorSpec</c> checks the order
/// of the phases, and the protocol simulator checks that a move loses no write.</para>
/// </summary>
internal sealed class MoveCoordinator(MoveOptions options)
{
    private readonly SortedDictionary<PartitionId, PartitionProgress> _moving = [];
    private readonly MoveWindow _window = new() { Affordable = options.Affordable };
    private readonly ImageSchedule _images = new();
    private TimeSpan _now;
    private Ring? _ring;
    private bool _proposed;

    /// <summary>Whether requests compete with the move, so that each epoch must cause only a little work.</summary>
    public bool IsPaced { get; set; }

    /// <summary>Whether the settled ring may be proposed once all moves are done.</summary>
    public bool MayEnd { get; set; } = true;

    /// <summary>The epoch of the last ring that it has handled.</summary>
    public RingEpoch? Epoch => _ring?.Epoch;

    /// <summary>Sets the time of the next events, and the longest round trip to a member in another site.</summary>
    public void Observe(TimeSpan now, TimeSpan roundTrip)
    {
        _now = now;
        _window.RoundTrip = roundTrip;
    }

    /// <summary>Estimates the size of a partition from the bytes that this node stores.</summary>
    public void ObserveSize(Ring ring, NodeId self, long storedBytes)
    {
        var held = ring.Partitions.Count(partition => ring.PreferenceList(partition, ring.Replicas).OldPrimaries.Contains(self));
        _window.PartitionBytes = held > 0 ? storedBytes / held : null;
    }

    /// <summary>Handles a new ring, or the current ring when this node becomes the coordinator.</summary>
    public void OnRing(Ring ring, Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        if (_ring is not null && ring.Epoch <= _ring.Epoch)
            return;
        if (!KeepsProgress(ring))
        {
            _moving.Clear();
            _images.Reset();
            _window.Reset();
        }
        _ring = ring;
        _proposed = false;
        var filling = ring.Partitions.Count(partition => ring.PhaseOf(partition) == MovePhase.WriteBothReadOld);
        foreach (var partition in ring.Partitions)
            Track(ring, partition, filling);
        _images.OnRing(ring);
        SendRequests(isLive, effects);

        // Each new ring would otherwise cause another one, for the few images that have arrived in the meantime.
        ProposeNext(isLive, effects, isTick: _images.Running == 0);
    }

    /// <summary>Records that a future primary has installed an image in the partition's epoch, or will take none.</summary>
    public void OnImagePrepared(
        NodeId receiver, PartitionId partition, RingEpoch epoch, Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        var isNew = _images.OnPrepared(receiver, partition, epoch);
        if (_ring is null || !isNew)
            return;
        _images.BeginMore(_ring, Limit(_ring), isLive, effects);
        ProposeNext(isLive, effects);
    }

    /// <summary>
    /// Records that a primary has durably fenced the partition at the epoch, and has no older requests in flight.
    /// </summary>
    public void OnFenced(
        NodeId primary, PartitionId partition, RingEpoch epoch, Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        if (!_moving.TryGetValue(partition, out var progress) || progress.HasFenced(primary))
            return;
        progress.OnFenced(primary, epoch);
        if (progress.IsFenced(isLive))
            SendRequests(progress, isLive, effects);
        ProposeNext(isLive, effects);
    }

    /// <summary>
    /// Records that a new primary has durably stored the whole partition, as requested in <c>epoch</c>. Replies that belong to an
    /// earlier change are ignored.
    /// </summary>
    public void OnFilled(
        NodeId receiver, PartitionId partition, RingEpoch epoch, Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        if (_moving.TryGetValue(partition, out var progress))
            progress.OnFilled(receiver, epoch);
        ProposeNext(isLive, effects);
    }

    /// <summary>
    /// Records that an old primary has moved all strong keys that it had of the partition when requested in <c>epoch</c>.
    /// </summary>
    public void OnStrongDataMoved(
        NodeId primary, PartitionId partition, RingEpoch epoch, Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        if (_moving.TryGetValue(partition, out var progress))
            progress.OnStrongDataMoved(primary, epoch);
        ProposeNext(isLive, effects);
    }

    /// <summary>Allows a new proposal after the previous one failed or was lost.</summary>
    public void OnProposalFailed() => _proposed = false;

    /// <summary>Repeats the outstanding requests. One call per second is enough.</summary>
    public void OnTick(Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        SendRequests(isLive, effects);
        ProposeNext(isLive, effects, isTick: true);
    }

    /// <summary>Whether the replies that have been collected also hold for a newer ring.</summary>
    private bool KeepsProgress(Ring ring)
    {
        if (_ring is null)
            return false;

        // A partition is reported as filled. While another node coordinates, that change is canceled, and the next one brings
        // the partition into the same phase with another receiver. The old report would switch reads to an empty primary.
        if (ring.Epoch != _ring.Epoch.Next())
            return false;

        // A source or a receiver fails, and is declared lost. The images and fills planned with it would never end.
        return StatusesOf(ring).SequenceEqual(StatusesOf(_ring));
    }

    private static IEnumerable<RingMemberStatus> StatusesOf(Ring ring) => ring.Members.Select(member => member.Status);

    private void Track(Ring ring, PartitionId partition, int filling)
    {
        var phase = ring.PhaseOf(partition);
        if (phase is MovePhase.None or MovePhase.Waiting)
        {
            _moving.Remove(partition);
            return;
        }

        // Other partitions advance in epoch after epoch. If each restarted this one's fences and fills, a long fill would starve.
        if (_moving.TryGetValue(partition, out var known) && known.Phase == phase)
            return;

        // A fence of the previous phase still admits the requests of that phase, so each phase starts without any replies.
        _moving[partition] = new PartitionProgress(PartitionMove.Of(ring, partition)!, phase, ring.Epoch, ring.IsLost)
        {
            Began = (_now, filling),
        };
    }

    private void SendRequests(Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        if (_ring is null)
            return;
        foreach (var progress in _moving.Values)
            SendRequests(progress, isLive, effects);
        _images.Repeat(_ring, isLive, effects);
        _images.BeginMore(_ring, Limit(_ring), isLive, effects);
    }

    private static void SendRequests(PartitionProgress progress, Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        var partition = progress.Move.Partition;
        foreach (var primary in progress.Primaries.Where(primary => isLive(primary) && !progress.HasFenced(primary)))
            effects.Add(new MoveEffect.AskFence(primary, partition, progress.Epoch));
        if (progress.Phase != MovePhase.WriteBothReadOld)
            return;

        // The fill passes a key. The source then acknowledges a write that was routed by the previous ring, to the old primaries
        // only. That write would reach the new primary neither directly nor through the fill.
        var mayFill = progress.IsFenced(isLive);
        if (!mayFill)
            return;
        foreach (var fill in progress.Move.Fills.Where(fill => !progress.IsFilled(fill.Receiver)))
            effects.Add(new MoveEffect.AskFill(partition, progress.Epoch, fill));
        foreach (var primary in progress.Move.Old.Where(primary => isLive(primary) && !progress.HasMovedStrongData(primary)))
            effects.Add(new MoveEffect.AskStrongMove(primary, partition, progress.Epoch));
    }

    /// <summary>
    /// Proposes all ready steps in one epoch: immediately if every moving partition is ready, otherwise at the next tick. This
    /// avoids one epoch per partition.
    /// </summary>
    private void ProposeNext(Func<NodeId, bool> isLive, List<MoveEffect> effects, bool isTick = false)
    {
        if (_ring is null || !_ring.IsChanging)
            return;
        if (_proposed)
            return;
        var isDue = isTick || IsGroupReady(_ring, isLive);
        if (!isDue)
            return;

        var steps = Steps(isLive, effects);
        if (steps.Count > 0)
            Propose(RingSteps.Advance(_ring, steps), effects);
        else if (MaySettle(_ring, isLive))
            Propose(RingSteps.Settle(_ring), effects);
    }

    /// <summary>Whether every moving partition may advance, and the partitions that follow them have their images.</summary>
    private bool IsGroupReady(Ring ring, Func<NodeId, bool> isLive) =>
        _moving.Values.All(progress => progress.Phase == MovePhase.Done || MayAdvance(progress, isLive))
        && (_images.Running == 0 || _images.Prepared.Count() >= Limit(ring));

    /// <summary>Returns the number of partitions to fill at once.</summary>
    /// <param name="ring">The current ring.</param>
    /// <param name="filling">The number of partitions that are still being filled.</param>
    private int Limit(Ring ring, int filling = 0)
    {
        var local = IsPaced ? Math.Min(options.MaxMoving, MoveOptions.MaxPaced) : options.MaxMoving;
        return _window.Limit(local, IsPaced, filling + ring.Phases.Count(phase => phase == MovePhase.Waiting));
    }

    private void Propose(Ring next, List<MoveEffect> effects)
    {
        _proposed = true;
        effects.Add(new MoveEffect.Propose(next));
    }

    /// <summary>Whether the change may end. The departing members then stop.</summary>
    private bool MaySettle(Ring ring, Func<NodeId, bool> isLive)
    {
        // A leaving member has acknowledged a write as a fallback, and still has its hint. No move transfers that copy.
        if (!MayEnd)
            return false;
        if (!RingSteps.CanSettle(ring))
            return false;

        // A write that was routed in the second phase still needs a quorum of the old primaries. It could fail if they stopped
        // before it has drained.
        return _moving.Values.All(progress => progress.IsFenced(isLive));
    }

    /// <summary>
    /// Returns the next phase of every ready partition, and starts as many prepared partitions as the limit allows.
    /// </summary>
    private Dictionary<PartitionId, MovePhase> Steps(Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        var steps = _moving.Values
            .Where(progress => MayAdvance(progress, isLive))
            .ToDictionary(progress => progress.Move.Partition, progress => progress.Phase + 1);
        var filled = steps.Where(step => step.Value == MovePhase.WriteBothReadNew).Select(step => _moving[step.Key]);
        if (filled.MinBy(progress => progress.Began.At) is { Began: var began })
            _window.OnFilled(_now - began.At, began.Filling);
        var filling = _moving.Values.Count(
            progress => progress.Phase == MovePhase.WriteBothReadOld && !steps.ContainsKey(progress.Move.Partition));
        var limit = Limit(_ring!, filling);
        _images.BeginMore(_ring!, limit, isLive, effects);
        foreach (var partition in _images.Prepared.Take(limit - filling))
            steps.Add(partition, MovePhase.WriteBothReadOld);
        return steps;
    }

    private static bool MayAdvance(PartitionProgress progress, Func<NodeId, bool> isLive)
    {
        // A node still routes by the phase before this one. If a quorum of the old primaries served it, its requests and those of
        // the next phase could miss each other: it writes only to the old primaries while others read the new ones, or it reads
        // the old primaries while others write only to the new ones.
        if (!progress.IsFenced(isLive))
            return false;
        return progress.Phase switch
        {
            // A write from before the move is only on the old primaries. A read of the new ones could miss it until they are
            // filled or, for a strong key, which no fill copies, until the old primaries have handed it over.
            MovePhase.WriteBothReadOld => progress.IsFilled() && progress.IsStrongDataMoved(),
            MovePhase.WriteBothReadNew => true,
            _ => false,
        };
    }
}

/// <summary>Limits on the speed of a ring change.</summary>
internal sealed record MoveOptions
{
    /// <summary>The limit while <see cref="MoveCoordinator.IsPaced"/>.</summary>
    public const int MaxPaced = 4;

    /// <summary>The number of partitions that are filled concurrently, unless <see cref="MoveWindow"/> raises it.</summary>
    public int MaxMoving { get; init; } = 16;

    /// <inheritdoc cref="MoveWindow.Affordable"/>
    public int Affordable { get; init; } = int.MaxValue;
}
