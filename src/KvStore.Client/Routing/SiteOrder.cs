using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Client.Routing;

/// <summary>
/// Adapts a <see cref="CoordinatorOrder"/> to a cluster with sites. The primary in the client's own site comes first, also for
/// writes: that adds no round trip between sites, and the node can repeat a write if the leader's site is lost. Reads then go to
/// the nearest primary, and writes to the leader. Pure; has a single owner.
/// </summary>
internal sealed class SiteOrder(SlowNodes slow)
{
    private string? _site;
    private bool _isUnknown;

    /// <summary>Adopts a ring. Returns true the first time that it has sites, and none of its members is in this one.</summary>
    public bool Follow(Ring ring, string? site)
    {
        var wasUnknown = _isUnknown;
        _site = ring.HasSites && !string.IsNullOrEmpty(site) ? site : null;
        _isUnknown = _site is not null && !ring.Members.Any(member => ring.SiteOf(member.Id) == site);
        slow.Follow(ring.Members.Select(static member => member.Id), node => ring.HasSites && ring.SiteOf(node) != site);
        return _isUnknown && !wasUnknown;
    }

    /// <summary>Returns a healthy node of the client's site or, if there is none, the given node.</summary>
    public NodeId OwnOr(NodeId other, Ring ring) => ring.Members.Select(static member => member.Id).Prepend(other)
        .FirstOrDefault(node => ring.SiteOf(node) == _site && !slow.Contains(node), other);

    /// <summary>Sorts the nodes by insertion, which keeps the order of equals.</summary>
    public void Sort(List<NodeId> order, Ring ring, BucketKey key, bool isRead, bool needsOtherSite)
    {
        var list = CoordinatorOrder.ListOf(ring, key);
        for (var i = 1; i < order.Count; i++)
        {
            for (var at = i; at > 0 && Precedes(order[at], order[at - 1]); at--)
                (order[at], order[at - 1]) = (order[at - 1], order[at]);
        }

        bool Precedes(NodeId node, NodeId other)
        {
            var rank = RankOf(node);
            var otherRank = RankOf(other);
            return rank != otherRank ? rank < otherRank : rank == Rank.Primary && isRead && slow.Distances.IsNearer(node, other);
        }

        Rank RankOf(NodeId node) =>
            slow.Contains(node) ? Rank.Slow
            : needsOtherSite && slow.IsCutOff(node) ? Rank.CutOff
            : !list.Primaries.Contains(node) ? Rank.Fallback
            : ring.SiteOf(node) == _site ? Rank.OwnPrimary
            : Rank.Primary;
    }

    private enum Rank
    {
        OwnPrimary,
        Primary,
        Fallback,
        CutOff,
        Slow,
    }
}
