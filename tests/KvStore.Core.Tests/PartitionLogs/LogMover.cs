using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>
/// Moves the partition of a <see cref="LogWorld"/> as the move coordinator does. It can also cancel or reverse a move.
/// </summary>
internal sealed class LogMover(LogWorld world)
{
    private readonly HashSet<NodeId> _sealed = [];
    private RingEpoch _phaseEpoch;

    public MovePhase Phase => world.Ring.PhaseOf(world.Partition);

    /// <summary>A primary that the coordinator does not ask for the seal, because it is lost or out of its reach.</summary>
    public NodeId Unasked { get; init; }

    public void Begin(IEnumerable<NodeId> primaries)
    {
        var ring = world.Ring;
        var next = RingPlanner.WithMoves(ring.With(ring.Epoch.Next(), ring.Members, ring.Owners), LogWorld.OwnersOf(primaries));
        if (ring.HasSites && !SiteRules.SpansSites(next, next.NextOwners)) return;
        if (next.PhaseOf(world.Partition) != MovePhase.None) Publish(next);
    }

    /// <summary>Advances the move if its phase allows it.</summary>
    public void Step()
    {
        var ring = world.Ring;
        if (Phase == MovePhase.None) return;
        if (Phase == MovePhase.Done) Publish(ring.With(ring.Epoch.Next(), ring.Members, ring.NextOwners));
        else if (Phase != MovePhase.WriteBothReadOld || IsSealed())
            Publish(RingSteps.Advance(ring, new Dictionary<PartitionId, MovePhase> { [world.Partition] = Phase + 1 }));
    }

    public void Cancel()
    {
        var ring = world.Ring;
        if (Phase is MovePhase.Waiting or MovePhase.WriteBothReadOld)
            Publish(ring.With(ring.Epoch.Next(), ring.Members, ring.Owners));
    }

    /// <summary>Swaps the old and new primaries and the two phases, as <see cref="InterruptedChange"/> does.</summary>
    public void Reverse()
    {
        var ring = world.Ring;
        if (Phase == MovePhase.None) return;
        var phases = ring.Phases.Select(phase => phase == MovePhase.None ? phase : (MovePhase)(5 - (int)phase));
        Publish(ring.With(ring.Epoch.Next(), ring.Members, ring.NextOwners, ring.Owners, [.. phases]));
    }

    private bool IsSealed()
    {
        var old = world.Ring.PreferenceList(world.Partition, 3).OldPrimaries;
        foreach (var node in old.Remove(Unasked).Select(id => world[id]).Where(node => node.Ring.Epoch >= _phaseEpoch))
            node.Do((log, view) =>
            {
                log.OnSealRequested(_phaseEpoch, view);
                if (log.IsSealed(_phaseEpoch, view)) _sealed.Add(node.Id);
            });
        return Electorate.Of(old).IsMajority(_sealed);
    }

    private void Publish(Ring ring)
    {
        _sealed.Clear();
        _phaseEpoch = ring.Epoch;
        world.Publish(ring);
    }
}
