using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;

namespace KvStore.Node.Replication;

/// <summary>
/// What the components of one replica see of its shard. Used by one actor at a time: the shard, or the worker to which the shard
/// has lent the partition.
/// </summary>
internal sealed class ReplicaShardView(PartitionSlot<ReplicaServer> hosted, ReplicaPass pass)
{
    public HostedAddress Address { get; } = hosted.Address;

    public PartitionTimers Timers { get; } = hosted.Timers;

    public Backlog Postponed => hosted.Postponed;

    /// <summary>The pass of the actor that has the partition.</summary>
    public ReplicaPass Pass { get; set; } = pass;

    /// <summary>Whether the replica saved its state before it stopped.</summary>
    public bool IsSaved { get; private set; }

    /// <summary>Replaces the replica with one that opens from the state on disk.</summary>
    public void Restart() => hosted.Restart();

    public void Stop(bool isSaved)
    {
        IsSaved = isSaved;
        hosted.Stop();
    }
}
