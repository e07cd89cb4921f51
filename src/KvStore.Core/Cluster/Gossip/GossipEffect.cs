using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Membership;

namespace KvStore.Core.Gossip;

/// <summary>An action that a <see cref="GossipTable"/> requests from its driver.</summary>
internal abstract record GossipEffect
{
    private GossipEffect()
    {
    }

    /// <summary>Send to a peer.</summary>
    public sealed record Send(NodeId To, GossipMessage Message) : GossipEffect;

    /// <summary>Publish the new reachability.</summary>
    public sealed record ReachabilityChanged(Reachability Reachability) : GossipEffect;

    /// <summary>Publish the node descriptions, because one has changed.</summary>
    public sealed record DescriptionsChanged(ImmutableDictionary<NodeId, NodeDescription> Descriptions) : GossipEffect;

    /// <summary>A peer has a newer ring than this node. The ring log should request it.</summary>
    public sealed record NewerRingSeen(NodeId Peer, RingEpoch Epoch) : GossipEffect;

    /// <summary>A peer has started or restarted. Any state about its previous process is invalid.</summary>
    public sealed record PeerStarted(NodeId Peer, uint Start, string Address) : GossipEffect;
}
