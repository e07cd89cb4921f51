using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Disk;
using KvStore.Node.Membership;

namespace KvStore.Node.Repair;

/// <summary>The parts of a node that healing and scrubbing use.</summary>
internal sealed record RepairContext(ClusterContext Node, IActorRef Replicas, IActorRef Logs, IActorRef RingOwner)
{
    public IActorRef Storage { get; init; } = ActorRefs.Nobody;

    public NodeDisk Disk => Node.Disk;

    public Ring Ring => Node.Ring.Value!;

    public NodeId Self => Node.Self.Id;

    /// <summary>Returns the other nodes that should have a copy of a partition.</summary>
    public IEnumerable<NodeId> PeersOf(PartitionId partition) => Ring.SurvivingPrimaries(partition).Where(node => node != Self);

    /// <summary>Whether a record exists or is unreadable. May block on the disk.</summary>
    public bool MayHave(byte[] key) =>
        Disk.TryReadRecord(key, mayWait: true, out var bytes) != RecordLookup.Done || bytes is not null;
}
