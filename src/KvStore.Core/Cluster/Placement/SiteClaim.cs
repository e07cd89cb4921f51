using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Assigns the partitions of a ring with sites: first to the sites, each spaced evenly around the ring, and then to their nodes.
/// Up to N sites own equal shares, because each has a copy of every partition anyway. A node that joins or leaves then changes
/// no owner in another site. More sites share by weight. Pure and deterministic.
/// </summary>
internal static class SiteClaim
{
    /// <summary>Returns the new owners. Those of a first ring are all <see cref="NodeId.None"/> on input.</summary>
    public static ImmutableArray<NodeId> Claim(ImmutableArray<NodeId> owners, ImmutableArray<RingMember> members, int replicas)
    {
        // A site is represented by the id of its first member.
        var sites = members.GroupBy(member => member.Rack).ToDictionary(site => site.First().Id, site => site.ToImmutableArray());
        var siteOf = sites.SelectMany(site => site.Value, (site, member) => (member.Id, site.Key)).ToDictionary();
        var staying = sites.Values.Select(site => site[0] with { Weight = site.Sum(member => member.Stays ? member.Weight : 0) })
            .Where(site => site.Weight > 0).ToList();
        if (staying.Count <= replicas) staying = staying.ConvertAll(site => site with { Weight = 1 });
        var layout = owners.Select(owner => siteOf.GetValueOrDefault(owner)).ToArray();
        var owned = layout.CountBy(site => site).ToDictionary();
        var shares = RingShares.Of(staying, owners.Length, owned);
        var surplus = sites.Keys.ToDictionary(id => id, id => owned.GetValueOrDefault(id) - shares.GetValueOrDefault(id));
        if (owners[0].IsNone) layout = Interleave(shares);
        else Transfer(layout, surplus);

        var claimed = new NodeId[owners.Length];
        foreach (var site in Enumerable.Range(0, owners.Length).GroupBy(index => layout[index]))
        {
            ImmutableArray<NodeId> kept =
                [.. site.Select(index => siteOf.GetValueOrDefault(owners[index]) == site.Key ? owners[index] : NodeId.None)];
            foreach (var (index, owner) in site.Zip(RingPlanner.Balance(kept, sites[site.Key], Math.Min(replicas, kept.Length))))
                claimed[index] = owner;
        }

        return SiteBalance.Even([.. claimed], members, replicas);
    }

    private static NodeId[] Interleave(Dictionary<NodeId, int> shares) =>
    [
        .. from share in shares
           from turn in Enumerable.Range(0, share.Value)
           orderby (turn + 0.5) / share.Value, share.Key
           select share.Key,
    ];

    /// <summary>Moves each surplus partition so that it splits a long gap of its new site, and joins short ones.</summary>
    private static void Transfer(NodeId[] layout, Dictionary<NodeId, int> surplus)
    {
        while (surplus.MinBy(site => (site.Value, site.Key)) is (var receiver, < 0))
        {
            var donor = surplus.MaxBy(site => (site.Value, site.Key)).Key;
            var gain = Isolation(layout, receiver);
            var cost = Isolation(layout, donor);
            var best = Enumerable.Range(0, layout.Length).Where(index => layout[index] == donor)
                .MaxBy(index => (double)gain[index] / cost[index]);
            layout[best] = receiver;
            surplus[donor]--;
            surplus[receiver]++;
        }
    }

    /// <summary>Returns, for each partition, the product of its distances to a site's previous and next partition.</summary>
    private static int[] Isolation(NodeId[] layout, NodeId site)
    {
        var products = new int[layout.Length];
        for (int index = 0, previous = Array.LastIndexOf(layout, site) - layout.Length; index < layout.Length; index++)
        {
            products[index] = index - previous;
            if (layout[index] == site) previous = index;
        }

        for (int index = layout.Length - 1, next = Math.Max(0, Array.IndexOf(layout, site)) + layout.Length; index >= 0; index--)
        {
            products[index] *= next - index;
            if (layout[index] == site) next = index;
        }

        return products;
    }
}
