using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>
/// Chooses the fallbacks of a write. With sites, a fallback is in its primary's site, or else in a site that has no other copy.
/// <para>Invariant: the copies for primaries of different sites are in different sites, whichever hints have been delivered. A
/// write can therefore count the sites of the primaries.</para>
/// </summary>
internal static class FallbackChoice
{
    /// <summary>Whether a fallback is in the primary's site, or in one without a primary.</summary>
    public static bool MayReplace(this PreferenceList list, NodeId fallback, NodeId primary)
    {
        if (!list.AreApart(fallback, primary)) return true;
        foreach (var node in list.AllPrimaries)
        {
            if (!list.AreApart(fallback, node)) return false;
        }

        return true;
    }

    /// <summary>Returns the first available fallback that no slot has, a slow one only if there is no other.</summary>
    public static NodeId? FallbackFor(
        this PreferenceList list, NodeId primary, List<WriteSlot> slots, Func<NodeId, bool> isAvailable,
        Func<NodeId, bool> isSlow)
    {
        var best = default(NodeId?);
        var bestRank = int.MaxValue;
        foreach (var node in list.Fallbacks)
        {
            var isElsewhere = list.AreApart(node, primary);
            if (!list.MayReplace(node, primary) || IsTaken(list, slots, node, orItsSite: isElsewhere) || !isAvailable(node))
                continue;
            var rank = (isSlow(node) ? 2 : 0) + (isElsewhere ? 1 : 0);
            if (rank == 0) return node;
            if (rank < bestRank)
            {
                best = node;
                bestRank = rank;
            }
        }

        return best;
    }

    /// <summary>Whether enough primaries and fallbacks are available for a quorum, in whichever sites.</summary>
    public static bool HasNodesFor(this PreferenceList list, Quorum quorum, NodeId self, Func<NodeId, bool> isAvailable)
    {
        var fallbacks = quorum.Sloppy ? Count(list.Fallbacks) : 0;
        return Suffices(list.OldPrimaries) && (!list.IsMoving || Suffices(list.NewPrimaries));

        bool Suffices(ImmutableArray<NodeId> set) => Count(set) is var primaries
            && primaries + fallbacks >= Math.Min(set.Length, Math.Max(quorum.W, quorum.DW))
            && primaries >= Math.Min(set.Length, quorum.PW);

        int Count(ImmutableArray<NodeId> nodes)
        {
            var count = 0;
            foreach (var node in nodes) count += node == self || isAvailable(node) ? 1 : 0;
            return count;
        }
    }

    /// <summary>Whether the available nodes are in the sites that a quorum needs.</summary>
    public static bool HasSitesFor(this PreferenceList list, Quorum quorum, Func<NodeId, bool> isAvailable)
    {
        if (!list.HasSites) return true;
        var slots = new List<WriteSlot>();
        foreach (var primary in list.AllPrimaries)
        {
            if (isAvailable(primary))
                slots.Add(new WriteSlot(primary));
            else if (quorum.Sloppy && list.FallbackFor(primary, slots, isAvailable, static _ => false) is { } node)
                slots.Add(new WriteSlot(primary) { Fallback = node });
        }

        Func<NodeId, bool> isFilled = slots.ConvertAll(static slot => slot.Primary).Contains;
        return list.Spans(isFilled) && Suffices(list.OldPrimaries) && Suffices(list.NewPrimaries);

        bool Suffices(ImmutableArray<NodeId> set) => set.Count(isFilled) >= Math.Min(set.Length, Math.Max(quorum.W, quorum.DW));
    }

    private static bool IsTaken(PreferenceList list, List<WriteSlot> slots, NodeId node, bool orItsSite)
    {
        foreach (var slot in slots)
        {
            if (slot.Fallback is { } other && (other == node || (orItsSite && !list.AreApart(other, node)))) return true;
        }

        return false;
    }
}
