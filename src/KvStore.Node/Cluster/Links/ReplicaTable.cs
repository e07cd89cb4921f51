using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// This node's current replicas, so that a read or write can go directly to its replica instead of through their parent. Only
/// <c>ReplicasActor</c> writes the table; any thread may read it.
/// </summary>
internal sealed class ReplicaTable(CurrentRing ring)
{
    private volatile IActorRef?[] _replicas = [];

    /// <summary>
    /// Returns the replica for a request of the given epoch. Returns null if the parent must route it, because the replica does
    /// not exist yet or this node does not have that ring.
    /// </summary>
    public IActorRef? Find(PartitionId partition, RingEpoch epoch) =>
        _replicas is var replicas && partition.Value < replicas.Length && epoch <= ring.Value!.Epoch
            ? replicas[partition.Value]
            : null;

    /// <summary>Like <see cref="Find(PartitionId, RingEpoch)"/>, for a request from another node.</summary>
    public IActorRef? Find(ReplicaProtocol.IReplicaRequest request) => request switch
    {
        ReplicaProtocol.ReadReplica read => Find(read.Partition, read.Epoch),
        ReplicaProtocol.StoreReplica store => Find(store.Partition, store.Epoch),
        _ => null,
    };

    /// <summary>Creates an empty table when the parent starts or restarts.</summary>
    internal IActorRef?[] Begin(int partitions) => _replicas = new IActorRef?[partitions];

    /// <summary>Clears the table when the parent and its replicas stop.</summary>
    internal void End() => _replicas = [];
}
