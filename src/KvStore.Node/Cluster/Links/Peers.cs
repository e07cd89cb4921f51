using System.Collections.Concurrent;
using Akka.Actor;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Addresses;
using KvStore.Node.Health;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// The addresses of the other ring members and the link to each. Only the node supervisor writes it; any thread may read it.
/// </summary>
internal sealed class Peers(string systemName, NodeId self)
{
    private readonly ConcurrentDictionary<Address, NodeId> _ids = new();

    /// <summary>Sorted by id, and replaced on each change. In a small cluster, a search costs less than a hash.</summary>
    private volatile Peer[] _peers = [];

    public NodeId Self => self;

    /// <summary>This node's view of which nodes are slow.</summary>
    public CurrentHealth Health { get; } = new();

    /// <summary>The current distances to the nodes of other sites.</summary>
    public Distances Distances => Health.Distances;

    /// <summary>Returns the address and connection state of a peer, or null if it is no member.</summary>
    public PeerAddress? Find(NodeId node) => Search(node)?.State;

    /// <summary>Returns the peer at an address, or null if there is none.</summary>
    public NodeId? NodeAt(Address address) => _ids.TryGetValue(address, out var node) ? node : null;

    public bool Knows(NodeId node) => Search(node) is not null;

    /// <summary>
    /// Returns the link to a node. The link delivers each message to the remote actor for its type, and routes the reply to the
    /// sender. It never blocks: a request that cannot be sent is refused immediately. Messages to a non-member are dropped.
    /// </summary>
    public IActorRef Link(NodeId node) => Search(node)?.Link ?? (IActorRef)ActorRefs.Nobody;

    /// <summary>
    /// Returns whether the connection to a node is open. The node may still be slow, or have failed undetected.
    /// </summary>
    public bool IsLinked(NodeId node) => Find(node) is { } address && address.IsOpen;

    /// <summary>
    /// Returns whether a message sent now may reach a node: its connection is open, or the first one is still being established.
    /// The latter is needed because requests go to a new member as soon as it is in the ring, possibly before it is connected.
    /// </summary>
    public bool IsLinkUsable(NodeId node) => Find(node) is { } address && (address.IsOpen || address.IsAwaited);

    /// <summary>
    /// Returns how often the connection to a node has opened or closed. Information from before the last change may be stale.
    /// </summary>
    public int ChangesOf(NodeId node) => Find(node) is { } address ? address.Changes : 0;

    /// <summary>
    /// Whether some peers are running but none of them replies to this node. Stopped peers do not count, because the first node
    /// of a cluster to restart has no running peer.
    /// </summary>
    public bool IsUnheard => _peers.Any(peer => peer.State.IsUnresponsive) && !_peers.Any(peer => peer.State.IsOpen);

    /// <summary>The address scheme of this actor system, and so of the whole cluster. It shows whether TLS is used.</summary>
    public string Protocol { get; init; } = "akka.tcp";

    /// <summary>Returns the highest cluster version that the connected peer supports, or 0 if it is not connected.</summary>
    internal int ClusterVersionOf(NodeId node) =>
        Find(node) is { } address && address.IsOpen ? address.MaxClusterVersion : 0;

    internal PeerAddress AddressOf(RingMember member) => new(member.Id, At(member.Address), Health);

    /// <summary>Returns the address of the actor system at HOST:PORT.</summary>
    internal Address At(string hostAndPort) => Address.Parse($"{Protocol}://{systemName}@{hostAndPort}");

    internal void OnLinkOpened(PeerAddress peer, IActorRef link, bool hasShards = false)
    {
        _ids[peer.Address] = peer.Node;
        var others = _peers.Where(other => other.Id != peer.Node);
        var added = new Peer(peer.Node, peer, LinkAddresses.ForRequests(link, hasShards));
        _peers = [.. others.Append(added).OrderBy(one => one.Id)];
    }

    /// <summary>Adopts the members' addresses from a ring, and returns the links to the members whose address changed.</summary>
    internal IReadOnlyList<IActorRef> Relocate(Ring ring)
    {
        var moved = new List<IActorRef>();
        foreach (var member in ring.Members)
        {
            if (Find(member.Id) is not { } peer || At(member.Address) is not { } now || now.Equals(peer.Recorded))
                continue;
            peer.Recorded = now;
            if (Move(peer, now) is { } link) moved.Add(link);
        }
        return moved;
    }

    /// <summary>
    /// Uses the address at which a peer was found, until the ring records another. An open link is only led back to the address
    /// in the ring. Returns the link if its address changed.
    /// </summary>
    internal IActorRef? Redirect(Found found) =>
        Find(found.Node) is { } peer && (!peer.IsOpen || found.Address.Equals(peer.Recorded)) ? Move(peer, found.Address) : null;

    /// <summary>Removes the peers that are no longer in the ring, and returns their links.</summary>
    internal IReadOnlyList<IActorRef> Retain(Ring ring)
    {
        List<IActorRef> gone = [.. _peers.Where(peer => !ring.Contains(peer.Id)).Select(peer => peer.Link.Actor)];
        _peers = Array.FindAll(_peers, peer => ring.Contains(peer.Id));
        foreach (var (address, node) in _ids)
        {
            if (!ring.Contains(node)) _ids.TryRemove(address, out _);
        }
        return gone;
    }

    private IActorRef? Move(PeerAddress peer, Address address)
    {
        if (address.Equals(peer.Address)) return null;
        if (NodeAt(peer.Address) == peer.Node) _ids.TryRemove(peer.Address, out _);
        peer.Address = address;
        _ids[address] = peer.Node;
        return Link(peer.Node);
    }

    private Peer? Search(NodeId node)
    {
        var peers = _peers;
        for (int low = 0, high = peers.Length; low < high;)
        {
            var middle = (low + high) >> 1;
            var peer = peers[middle];
            if (peer.Id == node) return peer;
            if (peer.Id < node) low = middle + 1;
            else high = middle;
        }
        return null;
    }

    /// <summary>Tells the node supervisor where a peer has answered.</summary>
    internal sealed record Found(NodeId Node, Address Address) : ILocalMessage;

    private sealed record Peer(NodeId Id, PeerAddress State, RouterAddress Link);
}
