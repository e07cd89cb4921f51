using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Plans the removal of members that failed permanently during a ring change. The members are marked as lost, so that no move
/// waits for them. The change then either continues or is reversed. If a lost member still owns partitions at its end,
/// <see cref="RingSteps.Settle"/> starts the removal of that member.
/// <para>Invariants: (1) reversing a change leaves the read and write quorums of every partition as they are; (2) no plan moves a
/// partition from a surviving primary to lost members only.</para>
/// </summary>
internal static class InterruptedChange
{
    private const string Continues =
        "A ring change is in progress. It continues without the lost nodes, and their removal follows.";

    private const string Reverses =
        "A ring change is in progress. It is reversed: "
        + "partitions return to their previous nodes, and joining nodes leave the ring.";

    /// <summary>Returns the reason for a refusal, or null and the plan.</summary>
    public static RingRefusal? Plan(Ring ring, ImmutableArray<RingChange> removals, out RingPlan? plan)
    {
        var lost = removals.Select(removal => removal.Node).ToHashSet();
        if (ring.Members.All(member => lost.Contains(member.Id) || ring.IsLost(member.Id)))
        {
            plan = null;
            return RingRefusal.ImpossibleSize;
        }

        Attempt[] attempts =
            [Try(ring, removals, Continue(ring, lost), Continues), Try(ring, removals, Reverse(ring, lost), Reverses)];
        if (IsJoinOf(ring, lost))
            Array.Reverse(attempts);
        var best = attempts.MinBy(attempt => attempt.Rank)!;
        plan = best.Plan;
        return best.Refusal;
    }

    /// <summary>Whether the change only adds nodes that are now lost. Continuing it would move data for nothing.</summary>
    private static bool IsJoinOf(Ring ring, HashSet<NodeId> lost) =>
        ring.Members.Any(member => member.Status == RingMemberStatus.Joining)
        && ring.Members.All(member =>
            member.Status == RingMemberStatus.Valid || (member.Status == RingMemberStatus.Joining && lost.Contains(member.Id)));

    private static Ring Continue(Ring ring, HashSet<NodeId> lost) => ring.With(
        ring.Epoch.Next(),
        [.. ring.Members.Select(
            member => lost.Contains(member.Id) ? member with { Status = RingMemberStatus.Removing } : member)],
        ring.Owners, ring.NextOwners, ring.Phases);

    private static Ring Reverse(Ring ring, HashSet<NodeId> lost)
    {
        var members = ring.Members.Select(member => member with
        {
            Status = lost.Contains(member.Id) ? RingMemberStatus.Removing
                : member.Status == RingMemberStatus.Joining ? RingMemberStatus.Leaving
                : member.Status == RingMemberStatus.Leaving ? RingMemberStatus.Valid
                : member.Status,
        });
        var phases = ring.Phases.Select(phase => phase switch
        {
            MovePhase.Waiting => MovePhase.Done,
            MovePhase.WriteBothReadOld => MovePhase.WriteBothReadNew,
            MovePhase.WriteBothReadNew => MovePhase.WriteBothReadOld,
            MovePhase.Done => MovePhase.Waiting,
            _ => MovePhase.None,
        });
        return ring.With(ring.Epoch.Next(), [.. members], ring.NextOwners, ring.Owners, [.. phases]);
    }

    private static Attempt Try(Ring ring, ImmutableArray<RingChange> removals, Ring next, string remark)
    {
        if (!next.Members.Any(member => member.Stays) || next.Partitions.Any(partition => MovesToLostOnly(next, partition)))
            return new Attempt(RingRefusal.NoSurvivingPrimary, null);
        if (ring.HasSites && !SiteRules.StaysInTwoSites(next))
            return new Attempt(RingRefusal.OneSite, null);
        next = LostMembers.WithRewinds(ring, next);
        var finished = next.With(
            next.Epoch, next.Members, next.Owners, next.NextOwners,
            [.. next.Phases.Select(phase => phase == MovePhase.None ? phase : MovePhase.Done)]);
        var moves = RingPlanner.MovesOf(next, partitionBytes: null)
            .RemoveAll(move => next.PhaseOf(move.Partition) is MovePhase.WriteBothReadNew or MovePhase.Done)
            .AddRange(RingPlanner.MovesOf(RingSteps.Settle(finished), partitionBytes: null));
        return new Attempt(null, new RingPlan(ring, removals, next, moves, [remark, .. RingPlanner.Warnings(next, moves)]));
    }

    private static bool MovesToLostOnly(Ring ring, PartitionId partition) =>
        ring.PhaseOf(partition) is not (MovePhase.None or MovePhase.Done)
        && ring.NextPrimaries(partition).All(ring.IsLost)
        && !ring.OldOrder(partition).Take(ring.Replicas).All(ring.IsLost);

    private sealed record Attempt(RingRefusal? Refusal, RingPlan? Plan)
    {
        /// <summary>Lower is better. Of two refusals, the one that a running cluster can resolve comes first.</summary>
        public int Rank =>
            Plan is not null ? (Plan.Rewinds ? 2 : Plan.IsAtRisk ? 1 : 0) : Refusal == RingRefusal.NoSurvivingPrimary ? 4 : 3;
    }
}
