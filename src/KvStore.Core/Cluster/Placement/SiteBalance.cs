using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Evens out the copies, and so the leaders, among the nodes of each site. A walk takes the first node of each site that it
/// meets, so an owned partition brings its node a copy of every partition since the site's previous one. These gaps differ,
/// so nodes of one site swap partitions with long gaps for partitions with short ones. Pure.
/// <para>Invariant: each node owns as many partitions as before, and each partition's owner stays in the same site.</para>
/// </summary>
internal static class SiteBalance
{
    public static ImmutableArray<NodeId> Even(ImmutableArray<NodeId> owners, ImmutableArray<RingMember> members, int replicas)
    {
        var byId = members.ToDictionary(member => member.Id);
        var sites = owners.Select(owner => byId[owner].Rack).ToArray();
        var copies = CopiesBroughtBy(sites, replicas);
        var evened = owners.ToArray();
        foreach (var site in Enumerable.Range(0, owners.Length).GroupBy(index => sites[index]))
            EvenSite([.. site], evened, copies, byId);
        return [.. evened];
    }

    /// <summary>Counts, for each partition, the walks that make its owner the first primary of its site.</summary>
    private static int[] CopiesBroughtBy(string[] sites, int replicas)
    {
        var copies = new int[sites.Length];
        var wanted = Math.Min(replicas, sites.Distinct().Count());
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var start = 0; start < sites.Length; start++)
        {
            seen.Clear();
            for (var index = start; seen.Count < wanted; index = (index + 1) % sites.Length)
                copies[index] += seen.Add(sites[index]) ? 1 : 0;
        }

        return copies;
    }

    /// <summary>Each swap lowers the sum of the squared excesses, so the loop ends.</summary>
    private static void EvenSite(int[] partitions, NodeId[] owners, int[] copies, Dictionary<NodeId, RingMember> members)
    {
        var nodes = partitions.GroupBy(index => owners[index]).ToList();
        var total = partitions.Sum(index => copies[index]);
        var weight = nodes.Sum(node => members[node.Key].Weight);
        var excess = nodes.ToDictionary(
            node => node.Key, node => node.Sum(index => copies[index]) - total * members[node.Key].Weight / weight);
        while (BestSwap() is var (from, to))
        {
            excess[owners[from]] -= copies[from] - copies[to];
            excess[owners[to]] += copies[from] - copies[to];
            (owners[from], owners[to]) = (owners[to], owners[from]);
        }

        (int From, int To)? BestSwap()
        {
            var alike = partitions.GroupBy(index => copies[index]).ToList();
            var lightest = alike.ConvertAll(group => group.MinBy(index => excess[owners[index]]));
            var swaps = alike.Select(group => group.MaxBy(index => excess[owners[index]]))
                .SelectMany(_ => lightest, (heavy, light) => (heavy, light));
            return swaps.MaxBy(Gain) is var best && Gain(best) > 0 ? best : null;
        }

        int Gain((int From, int To) swap)
        {
            var moved = copies[swap.From] - copies[swap.To];
            return moved * (excess[owners[swap.From]] - excess[owners[swap.To]] - moved);
        }
    }
}
