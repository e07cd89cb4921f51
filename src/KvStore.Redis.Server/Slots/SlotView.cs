using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Redis.Server.Slots;

/// <summary>
/// The cluster as this node presents it to Redis Cluster clients. Valid until the ring or the set of reachable or slow nodes
/// changes. Immutable.
/// </summary>
internal sealed class SlotView
{
    private readonly Dictionary<NodeId, SlotNode> _byId;

    /// <param name="ring">The current ring.</param>
    /// <param name="bucket">The cluster port's bucket.</param>
    /// <param name="nodes">The nodes that currently accept cluster clients.</param>
    /// <param name="self">This node, which is among them.</param>
    public SlotView(Ring ring, BucketName bucket, IReadOnlyList<SlotNode> nodes, NodeId self)
    {
        _byId = nodes.ToDictionary(node => node.Id);
        Epoch = ring.Epoch;
        Nodes = nodes;
        Self = _byId[self];
        var serving = _byId.Keys.ToHashSet();
        var slow = nodes.Where(node => node.IsSlow).Select(node => node.Id).ToList();
        Map = new SlotMap(ring, bucket, serving, slow);
        Share = Map.ShareOf(self);
    }

    public RingEpoch Epoch { get; }

    public IReadOnlyList<SlotNode> Nodes { get; }

    public SlotNode Self { get; }

    public SlotMap Map { get; }

    /// <summary>The partitions whose keys this node lists and counts.</summary>
    public IReadOnlySet<PartitionId> Share { get; }

    public SlotNode LeaderOf(int slot) => _byId[Map.LeaderOf(slot)];

    /// <summary>
    /// Returns the node to which a client is redirected for a slot, or null if this node serves it. That is only ever the slot's
    /// usual leader, which accepts the client whatever it considers slow. A node that leads in place of a slow one might
    /// disagree, and send the client back.
    /// </summary>
    public SlotNode? RedirectionOf(int slot) =>
        Map.LeaderOf(slot) is var leader && leader != Self.Id && leader == Map.UsualLeaderOf(slot) ? _byId[leader] : null;
}
