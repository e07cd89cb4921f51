using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Tests whether the copies of a write are in two sites. A set of primaries that is in one site, as every set is in a ring
/// without sites, needs no second one.
/// </summary>
internal static class SiteSpread
{
    public static bool AreApart(this PreferenceList list, NodeId one, NodeId other) => list.SiteOf(one) != list.SiteOf(other);

    /// <summary>Whether the matching primaries are in two sites; during a move, those of both sets.</summary>
    public static bool Spans(this PreferenceList list, Func<NodeId, bool> matches) =>
        list.Spans(list.OldPrimaries, matches) && (!list.IsMoving || list.Spans(list.NewPrimaries, matches));

    /// <summary>Whether the matching nodes of a set are in two sites.</summary>
    public static bool Spans(this PreferenceList list, ImmutableArray<NodeId> set, Func<NodeId, bool> matches)
    {
        if (!list.HasSites) return true;
        var bits = 0UL;
        for (var i = 0; i < set.Length; i++) bits |= matches(set[i]) ? 1UL << i : 0;
        return list.Spans(set, set, bits);
    }

    /// <summary>Whether the nodes whose bits are set, and that belong to the set, are in two sites.</summary>
    public static bool Spans(this PreferenceList list, ImmutableArray<NodeId> set, ImmutableArray<NodeId> nodes, ulong bits) =>
        !list.HasSites || HasTwoSites(list, set, nodes, bits) || !HasTwoSites(list, set, set, ulong.MaxValue);

    private static bool HasTwoSites(PreferenceList list, ImmutableArray<NodeId> set, ImmutableArray<NodeId> nodes, ulong bits)
    {
        string? first = null;
        for (var i = 0; i < nodes.Length; i++)
        {
            if ((bits & (1UL << i)) == 0 || !set.Contains(nodes[i])) continue;
            var site = list.SiteOf(nodes[i]);
            if ((first ??= site) != site) return true;
        }

        return false;
    }
}
