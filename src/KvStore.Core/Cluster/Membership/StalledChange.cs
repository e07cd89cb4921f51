using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>Decides whether a ring change must wait, and tells an operator why, and which commands end it. Pure.</summary>
internal static class StalledChange
{
    /// <summary>
    /// Returns whether a change whose moves are done may end. Its departing members then stop, and their hints are gone.
    /// </summary>
    /// <param name="ring">The current ring.</param>
    /// <param name="isMissing">Selects the unreachable members.</param>
    /// <param name="descriptionOf">Returns a member's last description, or null.</param>
    public static bool MayEnd(Ring ring, Func<NodeId, bool> isMissing, Func<NodeId, NodeDescription?> descriptionOf)
    {
        if (LeaverWithHints(ring, descriptionOf) is not null) return false;

        // A change can be faster than gossip and failure detection, so the absence of a backlog must be confirmed.
        var leavers = ring.Members.Where(member => member.Status == RingMemberStatus.Leaving && !isMissing(member.Id));
        var areDrained = leavers.All(member => descriptionOf(member.Id) is { IsDrained: true });
        if (!areDrained) return false;

        // The risk of the lost members alone was accepted with the plan.
        if (!ring.Members.Any(member => !ring.IsLost(member.Id) && isMissing(member.Id))) return true;

        // A departing member that is cut off together with another one keeps acknowledging writes. Once it has left the ring,
        // nothing would show that the other one has their only copy.
        var departing = ring.Members.Where(member => !member.Stays).Select(member => member.Id);
        return MissingQuorum.Find(ring, isMissing, [.. departing.Where(node => ring.IsLost(node) || isMissing(node))]) is null;
    }

    /// <summary>Returns null if the ring is not changing, or if nothing blocks the change.</summary>
    public static string? Advice(Ring ring, Func<NodeId, bool> isReachable, Func<NodeId, NodeDescription?>? descriptionOf = null)
    {
        if (!ring.IsChanging)
            return null;
        var down = ring.Members.Select(member => member.Id).Where(node => !ring.IsLost(node) && !isReachable(node)).ToList();
        if (down.Count == 0)
        {
            var leaver = descriptionOf is not null && RingSteps.CanSettle(ring) ? LeaverWithHints(ring, descriptionOf) : null;
            return leaver is null ? null
                : $"The change ends when node {leaver.Id.Short()} has delivered its hints. See kv hints.";
        }

        var cause = $"The change may be waiting for unreachable nodes: {Names(down)}. It continues when they are back.";
        var lost = down.Concat(ring.Members.Select(member => member.Id).Where(ring.IsLost)).ToHashSet();
        return DisasterRecovery.IsNeeded(ring, lost)
            ? $"{cause} If they are lost permanently, stop the other nodes and run kv recover --lost {Names(lost.Order())}."
            : $"{cause} If they are lost permanently, run {string.Join(", ", down.Select(node => $"kv remove {node.Short()}"))}, "
                + "kv plan and kv commit.";
    }

    /// <summary>A hint may be the only copy of a write that a fallback has acknowledged, and no move transfers it.</summary>
    private static RingMember? LeaverWithHints(Ring ring, Func<NodeId, NodeDescription?> descriptionOf) =>
        ring.Members.FirstOrDefault(member => member.Status == RingMemberStatus.Leaving
            && descriptionOf(member.Id) is { } description && !description.HintsFor.All(ring.IsLost));

    private static string Names(IEnumerable<NodeId> nodes) => string.Join(' ', nodes.Select(node => node.Short()));
}
