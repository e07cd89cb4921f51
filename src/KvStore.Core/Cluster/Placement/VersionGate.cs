using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// A node serves requests only if its ring is at <see cref="ClusterVersion.Lowest"/> or higher. Below that it still acts as a
/// replica, votes on rings, moves partitions and migrates strong keys, so that the version can be raised. Pure.
/// <para>Code that runs only for an admitted request may therefore use every feature of that version. Replicas, logs and handoff
/// may not, and check <see cref="Ring.Level"/>.</para>
/// </summary>
internal static class VersionGate
{
    public static bool IsOpen(Ring ring) => ring.Level >= ClusterVersion.Lowest;

    /// <summary>Returns a sentence that states the ring's version and the required one.</summary>
    public static string Requirement(int clusterVersion) =>
        $"The cluster version is {clusterVersion}, and this release needs version {ClusterVersion.Lowest} or higher.";

    /// <summary>Returns what a node is waiting for and what the operator can do, or null if it serves requests.</summary>
    /// <param name="ring">The node's ring.</param>
    /// <param name="highestOf">Returns the highest cluster version that a member supports; 0 if unknown.</param>
    public static string? WhyClosed(Ring ring, Func<NodeId, int> highestOf)
    {
        if (IsOpen(ring)) return null;
        var members = ring.Members.Select(member => member.Id).Where(node => !ring.IsLost(node)).ToList();
        var held = string.Join(", ", members.Where(node => highestOf(node) is > 0 and < ClusterVersion.Lowest));
        var absent = string.Join(", ", members.Where(node => highestOf(node) == 0));
        var advice =
            held.Length > 0
                ? $"These nodes hold it back: {held}. For a rolling upgrade, run the previous release on this node again, "
                    + "and first bring all nodes to release 0.4.0, one release at a time, without kv-store.node.max-level. "
                    + "Or stop those nodes, and start them with this release."
            : absent.Length > 0
                ? $"It is raised when these nodes run release 0.4.0 or later and are reachable: {absent}. "
                    + "If one is permanently lost, use kv remove or kv replace."
            : ring.IsChanging
                ? "It is raised when the ring change has ended. "
                    + $"Partitions left to move: {ring.Phases.Count(phase => phase is not (MovePhase.None or MovePhase.Done))}."
            : "It is being raised, which takes a few seconds.";
        return $"{Requirement(ring.Level)} {advice}";
    }
}
