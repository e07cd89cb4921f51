using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;
using KvStore.Node.Gossip;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;

namespace KvStore.Node.Hints;

/// <summary>The immutable dependencies of the hint actor and its deliveries.</summary>
/// <param name="Settings">Limits and rates.</param>
/// <param name="Current">The current ring.</param>
/// <param name="Peers">The other nodes.</param>
/// <param name="Reachability">The current reachability of the other nodes.</param>
/// <param name="Disk">The node's data.</param>
/// <param name="Storage">The storage actor.</param>
/// <param name="Replicas">The parent of this node's replicas.</param>
/// <param name="Dirty">Receives the partitions that are left to anti-entropy.</param>
internal sealed record HintContext(
    HintSettings Settings, CurrentRing Current, Peers Peers, CurrentReachability Reachability, NodeDisk Disk, IActorRef Storage,
    IActorRef Replicas, IActorRef Dirty)
{
    public NodeId Self => Peers.Self;

    /// <summary>The metrics of stored hints and their outcomes.</summary>
    public required HealingCounters Counters { get; init; }

    /// <summary>Receives the primaries with a backlog, for this node's heartbeats.</summary>
    public CurrentDescriptions Descriptions { get; init; } = new();

    public Ring Ring => Current.Value!;

    /// <summary>
    /// Returns the replicas of a node. Hints for a removed node may be delivered to this node, which has no link to itself.
    /// </summary>
    public IActorRef ReplicasOf(NodeId node) => node == Self ? Replicas : Peers.Link(node);

    /// <summary>Returns the hint actor of a node. <paramref name="own"/> is this node's hint actor.</summary>
    public IActorRef HintsOf(NodeId node, IActorRef own) => node == Self ? own : Peers.Link(node);
}
