using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>Tells an operator why a ring change may not end by itself, and which commands end it.</summary>
internal static class StalledChange
{
    /// <summary>Returns null if the ring is not changing, or if nothing blocks the change.</summary>
    public static string? Advice(Ring ring, Func<NodeId, bool> isReachable)
    {
        if (!ring.IsChanging)
            return null;
        var down = ring.Members.Select(member => member.Id).Where(node => !ring.IsLost(node) && !isReachable(node)).ToList();
        if (down.Count == 0)
        {
            return LostMembers.BlocksStrongKeys(ring)
                ? "The change cannot end: strong keys have lost a majority of their copies. "
                    + "Drop the strong buckets with kv bucket drop, and restore them from a backup when the change has ended. "
                    + "If one cannot be dropped, such as that of the tables, restore the backup into a new cluster."
                : null;
        }

        var cause = $"The change may be waiting for unreachable nodes: {Names(down)}. It continues when they are back.";
        var lost = down.Concat(ring.Members.Select(member => member.Id).Where(ring.IsLost)).ToHashSet();
        return DisasterRecovery.IsNeeded(ring, lost)
            ? $"{cause} If they are lost permanently, stop the other nodes and run kv recover --lost {Names(lost.Order())}."
            : $"{cause} If they are lost permanently, run {string.Join(", ", down.Select(node => $"kv remove {node.Short()}"))}, "
                + "kv plan and kv commit.";
    }

    private static string Names(IEnumerable<NodeId> nodes) => string.Join(' ', nodes.Select(node => node.Short()));
}
