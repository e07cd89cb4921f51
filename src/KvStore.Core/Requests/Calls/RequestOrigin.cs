using KvStore.Core.Identity;

namespace KvStore.Core.Calls;

/// <summary>Who has sent a request to this node's coordinator, which decides what the request may do. Immutable.</summary>
internal sealed class RequestOrigin
{
    /// <summary>A client at one of this node's ports. The port has checked the rights of its account.</summary>
    public static readonly RequestOrigin Client = new();

    /// <summary>The store itself, such as the coordinator of a transaction, or the router that has found a leader.</summary>
    public static readonly RequestOrigin ThisNode = new() { HasNodeRights = true };

    private RequestOrigin()
    {
    }

    /// <summary>The node whose link has delivered the request; none unless <see cref="IsPeer"/>.</summary>
    public NodeId Peer { get; private init; }

    public bool IsPeer { get; private init; }

    /// <summary>Whether its commands may change internal buckets, and may be the steps of transactions or evictions.</summary>
    public bool HasNodeRights { get; private init; }

    public static RequestOrigin OfPeer(NodeId peer) => new() { Peer = peer, IsPeer = true, HasNodeRights = true };
}
