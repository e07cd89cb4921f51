using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>Chooses the coordinator of a write that runs without a term.</summary>
internal static class CoordinatorChoice
{
    /// <summary>
    /// Returns the first reachable node, primaries before fallbacks, or null. Every other node forwards its writes there,
    /// so that only replicas mint dots.
    /// </summary>
    public static NodeId? Of(PreferenceList list, Func<NodeId, bool> isReachable)
    {
        foreach (var node in list.Candidates)
        {
            if (isReachable(node))
                return node;
        }

        return list.Fallbacks.FirstOrDefault(isReachable) is { IsNone: false } fallback ? fallback : null;
    }
}
