using System.Numerics;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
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
    private volatile int _shards = 1;

    public bool HasShards => _shards > 1;

    /// <summary>
    /// Returns the replica for a request of the given epoch. Returns null if the parent must route it, because no shards
    /// run or this node does not have that ring.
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

    /// <summary>Sends a batch to each shard that has entries in it. Returns false, and does nothing, if no shards run.</summary>
    /// <param name="receivers">The result of <see cref="ShardsOf"/>, if it is known.</param>
    public bool Send(BatchProtocol.IReplicaBatch batch, IActorRef replyTo, MessageBatcher? outbox = null, ulong? receivers = null)
    {
        var replicas = _replicas;
        var shards = _shards;
        if (replicas.Length == 0 || Volatile.Read(ref replicas[0]) is null) return false;
        for (var unsent = receivers ?? ShardsOf(batch, shards); unsent != 0; unsent &= unsent - 1)
        {
            var number = BitOperations.TrailingZeroCount(unsent);
            // A shard accepts a batch at the address of any of its partitions, the first of which has its number.
            if (outbox is null) replicas[number]!.Tell(batch, replyTo);
            else outbox.Tell(replicas[number]!, batch, replyTo);
        }
        return true;
    }

    /// <summary>Returns the shards that have entries in a batch, as bits.</summary>
    public static ulong ShardsOf(BatchProtocol.IReplicaBatch batch, int shards)
    {
        var found = 0UL;
        var all = ulong.MaxValue >> (64 - shards);
        for (var i = 0; found != all && i < batch.Count; i++) found |= 1UL << (batch.PartitionOf(i).Value % shards);
        return found;
    }

    /// <summary>Creates an empty table when the parent starts or restarts. The parent fills in partition 0 last.</summary>
    internal IActorRef?[] Begin(int partitions, int shards = 1)
    {
        _shards = shards;
        return _replicas = new IActorRef?[partitions];
    }

    /// <summary>Clears the table when the parent and its replicas stop.</summary>
    internal void End() => _replicas = [];
}
