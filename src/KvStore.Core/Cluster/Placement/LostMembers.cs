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

    /// <summary>The partitions whose logs or registers would have to move without a majority of their primaries.</summary>
    public static IEnumerable<PartitionId> LogsWithoutMajority(Ring ring) => !ring.Buckets.HasStrong && ring.LogsSince is null
        ? []
        : ring.Partitions.Where(partition =>
            !ring.HasMajority([.. ring.NextPrimaries(partition)])
            || (ring.PhaseOf(partition) is MovePhase.Waiting or MovePhase.WriteBothReadOld
                && !ring.HasMajority([.. ring.OldOrder(partition).Take(ring.Replicas)])));

    /// <summary>Whether the change cannot end, because such a log has not been rewound.</summary>
    public static bool BlocksStrongKeys(Ring ring) =>
        LogsWithoutMajority(ring).Any(partition => ring.Rewinds.Of(partition) is null);

    /// <summary>Rewinds the logs without a majority in a planned ring. Returns null if the cluster cannot do that.</summary>
    public static Ring? WithRewinds(Ring ring, Ring next)
    {
        if (LogsWithoutMajority(next).ToList() is not [_, ..] partitions) return next;
        return ring.Level >= ClusterVersion.V5 && !ring.IsMigrating ? LogRewinds.Rewind(ring, next, partitions) : null;
    }

    public static bool HasMajority(this Ring ring, ReadOnlySpan<NodeId> primaries)
    {
        var left = 0;
        foreach (var node in primaries) left += ring.IsLost(node) ? 0 : 1;
        return left > primaries.Length / 2;
    }
}
