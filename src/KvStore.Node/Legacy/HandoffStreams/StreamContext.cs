using Akka.Actor;
using KvStore.Core.HandoffStreams;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.Disk;
using KvStore.Node.Health;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.HandoffStreams;

/// <summary>The immutable dependencies of the actors that stream a partition, below cluster version 6.</summary>
/// <param name="Self">This node.</param>
/// <param name="Disk">Its data set.</param>
/// <param name="Replicas">The parent of this node's replicas.</param>
/// <param name="Ring">The current ring.</param>
/// <param name="NodeOf">Returns the actor that accepts any message for another node.</param>
internal sealed record StreamContext(
    NodeId Self, NodeDisk Disk, IActorRef Replicas, CurrentRing Ring, Func<NodeId, IActorRef> NodeOf)
{
    public static readonly HandoffOptions DefaultOptions = new() { Timeout = TimeSpan.FromSeconds(3) };

    public ReplicaOptions ReplicaOptions { get; init; } = new();

    public CurrentHealth Health { get; init; } = new();

    public HandoffOptions Options { get; init; } = DefaultOptions;

    /// <summary>The delay before a rejected item of a batch is retried.</summary>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The time that a batch waits for the replica's reply before its fill restarts from the progress on disk.</summary>
    public TimeSpan StoreTimeout { get; init; } = WireLimits.MaxBudget;
}
