using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>The consequences of members that an operator has declared lost (<see cref="RingMemberStatus.Removing"/>).</summary>
internal static class LostMembers
{
    public static bool IsLost(this Ring ring, NodeId node) => ring.Member(node) is { Status: RingMemberStatus.Removing };

    /// <summary>
    /// The members that vote on the next ring. Lost members do not count, so a replacement in a cluster of three tolerates
    /// another failure. Each epoch is a Paxos instance of its own, so the voters may differ freely between epochs.
    /// </summary>
    public static IEnumerable<NodeId> Voters(this Ring ring) =>
        ring.Members.Select(member => member.Id).Where(node => !ring.IsLost(node));

    /// <summary>The old and new primaries of a partition that are not lost.</summary>
    public static IEnumerable<NodeId> SurvivingPrimaries(this Ring ring, PartitionId partition) =>
        ring.PreferenceList(partition, ring.Replicas).WriteTargets.Where(node => !ring.IsLost(node));

    /// <summary>The partitions whose logs would have to move without a majority of their primaries.</summary>
    public static IEnumerable<PartitionId> LogsWithoutMajority(Ring ring) => ring.Partitions.Where(partition =>
        !ring.HasMajority([.. ring.NextPrimaries(partition)])
        || (ring.PhaseOf(partition) is MovePhase.Waiting or MovePhase.WriteBothReadOld
            && !ring.HasMajority([.. ring.OldOrder(partition).Take(ring.Replicas)])));

    /// <summary>Rewinds the logs without a majority in a planned ring.</summary>
    public static Ring WithRewinds(Ring ring, Ring next)
    {
        var partitions = LogsWithoutMajority(next).ToList();
        return partitions.Count == 0 ? next : LogRewinds.Rewind(ring, next, partitions);
    }

    public static bool HasMajority(this Ring ring, ReadOnlySpan<NodeId> primaries)
    {
        var left = 0;
        foreach (var node in primaries) left += ring.IsLost(node) ? 0 : 1;
        return left > primaries.Length / 2;
    }
}
