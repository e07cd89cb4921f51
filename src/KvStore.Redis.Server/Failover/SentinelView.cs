using KvStore.Node;
using KvStore.Redis.Server.Slots;

namespace KvStore.Redis.Server.Failover;

/// <summary>
/// The cluster as Sentinel clients see it. The master is the ready node with the lowest id, so the nodes agree without an
/// election. Any node serves any key, so a disagreement is harmless. Immutable.
/// </summary>
/// <param name="Ready">The Redis ports of the ready nodes, the master first.</param>
/// <param name="Sentinels">The Redis ports of the other reachable nodes that answer SENTINEL.</param>
internal sealed record SentinelView(IReadOnlyList<SlotNode> Ready, IReadOnlyList<SlotNode> Sentinels)
{
    public SlotNode? Master => Ready.Count > 0 ? Ready[0] : null;

    public IEnumerable<SlotNode> Replicas => Ready.Skip(1);

    public static SentinelView Of(KvNode node)
    {
        // Without a master in the reply, a client asks its next sentinel.
        if (node.Readiness.IsIsolated) return new SentinelView([], []);
        List<SlotNode> ready = [], sentinels = [];
        foreach (var id in node.Ring.Members.Select(member => member.Id).Where(node.IsReachable))
        {
            if (node.DescriptionOf(id) is not { } told || SlotNode.Of(id, told.Redis, isSlow: false) is not { } port) continue;
            var isSelf = id == node.Settings.Id;
            if (isSelf ? node.Readiness.WhyNotReady() is null : !told.IsUnready) ready.Add(port);
            if (!isSelf) sentinels.Add(port);
        }
        return new SentinelView(ready, sentinels);
    }
}
