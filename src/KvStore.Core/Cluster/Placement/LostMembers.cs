using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>The consequences of members that an operator has declared lost (<see cref="RingMemberStatus.Removing"/>).</summary>
internal static class LostMembers
{
    public static bool IsLost(this Ring ring, NodeId node) => ring.Member(node) is { Status: RingMemberStatus.Removing };

    /// <summary>
    /// The members that vote on the next ring. From cluster version 4 on, lost members do not count, so a replacement in a
    /// cluster of three tolerates another failure. Each epoch is a Paxos instance of its own, so the voters may differ freely
    /// between epochs.
    /// </summary>
    public static IEnumerable<NodeId> Voters(this Ring ring) =>
        ring.Members.Select(member => member.Id).Where(node => ring.Level < ClusterVersion.V4 || !ring.IsLost(node));

    /// <summary>The old and new primaries of a partition that are not lost.</summary>
    public static IEnumerable<NodeId> SurvivingPrimaries(this Ring ring, PartitionId partition) =>
        ring.PreferenceList(partition, ring.Replicas).WriteTargets.Where(node => !ring.IsLost(node));

    /// <summary>
    /// Whether the change cannot end, because strong keys would have to move without a majority of their primaries.
    /// </summary>
    public static bool BlocksStrongKeys(Ring ring) =>
        ring.Buckets.HasStrong && ring.Partitions.Any(partition =>
            !HasMajority(ring, [.. ring.NextPrimaries(partition)])
            || (ring.PhaseOf(partition) is MovePhase.Waiting or MovePhase.WriteBothReadOld
                && !HasMajority(ring, [.. ring.OldOrder(partition).Take(ring.Replicas)])));

    private static bool HasMajority(Ring ring, NodeId[] primaries) =>
        primaries.Count(node => !ring.IsLost(node)) > primaries.Length / 2;
}
