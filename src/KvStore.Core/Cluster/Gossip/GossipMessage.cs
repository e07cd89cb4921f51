using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Gossip;

/// <summary>The three messages of one push-pull exchange. They never change partition ownership.</summary>
internal abstract record GossipMessage(ClusterId Cluster)
{
    /// <summary>The versions of all heartbeats that the sender knows.</summary>
    public sealed record Offer(ClusterId Cluster, ImmutableArray<HeartbeatDigest> Digests) : GossipMessage(Cluster);

    /// <summary>The heartbeats that the other side lacks, and the nodes for which it has newer ones.</summary>
    public sealed record Exchange(
        ClusterId Cluster, ImmutableArray<Heartbeat> Newer, ImmutableArray<NodeId> Requested) : GossipMessage(Cluster);

    /// <summary>The requested heartbeats.</summary>
    public sealed record Rest(ClusterId Cluster, ImmutableArray<Heartbeat> Newer) : GossipMessage(Cluster);
}
