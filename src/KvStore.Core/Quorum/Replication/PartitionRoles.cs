using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Replication;

/// <summary>
/// A node's role in a partition, as pure functions of a ring. They use the ring's replica count, not the node's settings, so all
/// nodes agree on the roles. While a partition moves, both its old and its new primaries count.
/// </summary>
internal static class PartitionRoles
{
    public static ReplicaRole RoleOf(this Ring ring, PartitionId partition, NodeId node) =>
        ring.PreferenceList(partition, ring.Replicas).IsPrimary(node) ? ReplicaRole.Primary : ReplicaRole.Fallback;

    public static IEnumerable<NodeId> OtherPrimaries(this Ring ring, PartitionId partition, NodeId node) =>
        ring.PreferenceList(partition, ring.Replicas).WriteTargets.Where(primary => primary != node);

    public static bool IsOnlyPrimary(this Ring ring, PartitionId partition, NodeId node) =>
        !ring.OtherPrimaries(partition, node).Any();

    /// <summary>Whether the node is a new primary, which gets the partition's writes but none of its reads yet.</summary>
    public static bool IsBeingFilled(this Ring ring, PartitionId partition, NodeId node)
    {
        var list = ring.PreferenceList(partition, ring.Replicas);
        return ring.PhaseOf(partition) == MovePhase.WriteBothReadOld && list.IsPrimary(node) && !list.OldPrimaries.Contains(node);
    }

    /// <summary>
    /// Whether the fill of a move can make this node's replica complete. A new primary is sent everything that it needs. A
    /// primary that stays is sent only the departing copies, so if it is incomplete, it may still lack writes that it once
    /// acknowledged. It must compare with the other primaries, unless none survives.
    /// </summary>
    public static bool FillSuffices(this Ring ring, PartitionId partition, NodeId node) =>
        !ring.PreferenceList(partition, ring.Replicas).OldPrimaries.Contains(node)
        || ring.SurvivingPrimaries(partition).All(primary => primary == node);

    /// <summary>
    /// Returns the metadata of a replica that has no record. Any data that the node has of the partition predates its assignment
    /// to the node. The only survivor of a disaster recovery has no peer to fill it, so its replica starts empty and complete.
    /// </summary>
    public static ReplicaMeta InitialMeta(this Ring ring, PartitionId partition, NodeId node)
    {
        var meta = ring.RoleOf(partition, node) != ReplicaRole.Primary ? ReplicaMeta.StandIn
            : ring.Epoch.Generation > RingEpoch.First.Generation && ring.IsOnlyPrimary(partition, node) ? ReplicaMeta.New
            : ReplicaMeta.ToBeFilled;
        return meta with { Fence = ring.Epoch };
    }
}
