using System.Collections.Immutable;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>What the loss of one site would do, in addition to that of the members that are down. Immutable.</summary>
/// <param name="Site">The site's name.</param>
/// <param name="Members">The number of its members.</param>
/// <param name="KeepsData">Whether every acknowledged write is certain to be on a node that remains.</param>
/// <param name="StoppedBuckets">The quorum buckets that would refuse writes to some or all keys.</param>
/// <param name="KeepsStrongWrites">Whether all logs would continue: strong buckets, tables and journals.</param>
/// <param name="KeepsRingChanges">Whether a majority of the ring's voters would remain.</param>
internal sealed record SiteLoss(
    string Site, int Members, bool KeepsData, ImmutableArray<BucketName> StoppedBuckets, bool KeepsStrongWrites,
    bool KeepsRingChanges)
{
    private const int MaxNamedBuckets = 3;

    public bool KeepsQuorumWrites => StoppedBuckets.IsEmpty;

    public bool IsHarmless => KeepsData && KeepsQuorumWrites && KeepsStrongWrites && KeepsRingChanges;

    /// <summary>The consequences, as sentences for an operator.</summary>
    public string Summary => IsHarmless
        ? "No acknowledged write is lost, and the other sites keep serving."
        : string.Join(' ', Consequences());

    /// <summary>Returns the loss of each site, in the order of preference. Empty for a ring without sites.</summary>
    public static ImmutableArray<SiteLoss> Of(Ring ring, Func<NodeId, bool> isReachable)
    {
        var up = ring.Voters().Where(isReachable).ToList();
        return [.. ring.Sites.Select(site => Of(ring, site, [.. up.Where(node => ring.SiteOf(node) != site)]))];
    }

    /// <summary>Returns the loss of each site once a ring's change has ended, with all members reachable.</summary>
    public static ImmutableArray<SiteLoss> After(Ring ring)
    {
        if (!ring.HasSites) return [];
        var staying = ring.Members.RemoveAll(member => !member.Stays);
        var owners = ring.NextOwners.All(node => ring.Member(node)!.Stays)
            ? ring.NextOwners
            : RingPlanner.Balance(ring, ring.NextOwners, ring.Members);
        return Of(ring.With(ring.Epoch, staying, owners), _ => true);
    }

    /// <summary>Returns the weaknesses in the layout of the members that stay. Empty for a ring without sites.</summary>
    public static IEnumerable<string> Warnings(Ring ring)
    {
        if (!ring.HasSites) yield break;
        var sizes = ring.Members.Where(member => member.Stays).CountBy(member => member.Rack).ToDictionary();
        var total = sizes.Values.Sum();
        if (sizes.Count == 2)
            yield return "Only two sites have members. A write needs both, so losing either stops all writes, "
                + "and one stopped node can stop some. Add a third site.";
        foreach (var site in ring.Sites)
        {
            if (!sizes.TryGetValue(site, out var size))
                yield return $"Site '{site}' has no members. Add nodes to it, or drop it with kv sites.";
            else if (2 * size >= total)
                yield return $"Site '{site}' has {size} of {total} members. Without it the ring has no majority, so its nodes "
                    + "could not be removed or replaced. Keep each site below half of the members.";
        }

        if (sizes.Count > ring.Replicas)
            yield return $"There are {sizes.Count} sites for {ring.Replicas} copies. "
                + "Partitions without a copy in the preferred site are led from another site.";
    }

    private static SiteLoss Of(Ring ring, string site, HashSet<NodeId> left)
    {
        var stopped = ring.Buckets.Definitions.Where(bucket => !bucket.IsStrong).GroupBy(bucket => bucket.Quorum)
            .Where(alike => !AcceptsWrites(ring, alike.Key, left)).SelectMany(alike => alike.Select(bucket => bucket.Name));
        var keepsData = ring.Partitions.All(partition => !SiteRules.SpansSites(
            ring, ring.PreferenceList(partition, ring.Replicas).Primaries.Where(node => !left.Contains(node))));
        return new SiteLoss(
            site, ring.Members.Count(member => member.Rack == site), keepsData, [.. stopped],
            AcceptsWrites(ring, quorum: null, left), left.Count >= ring.Majority);
    }

    /// <summary>Whether the remaining nodes can acknowledge a write in every partition. Logs have no quorum.</summary>
    private static bool AcceptsWrites(Ring ring, Quorum? quorum, HashSet<NodeId> left)
    {
        return ring.Partitions.Select(partition => ring.PreferenceList(partition, quorum?.N ?? ring.Replicas))
            .All(list => Accepts(list, list.OldPrimaries) && (!list.IsMoving || Accepts(list, list.NewPrimaries)));

        bool Accepts(PreferenceList list, ImmutableArray<NodeId> primaries)
        {
            var needed = quorum?.Among(primaries.Length) ?? Quorum.OfMajorities(primaries.Length, sloppy: false);
            var stores = primaries.Where(left.Contains).ToList();
            if (stores.Count < needed.PW) return false;
            if (needed.Sloppy) stores.AddRange(list.Fallbacks.Where(left.Contains));
            return stores.Count >= Math.Max(needed.W, needed.DW) && SiteRules.SpansSites(ring, stores);
        }
    }

    private IEnumerable<string> Consequences()
    {
        yield return KeepsData
            ? "No acknowledged write is lost."
            : "Acknowledged writes may be lost, because nodes of another site are down.";
        var more = StoppedBuckets.Length > MaxNamedBuckets ? $" and {StoppedBuckets.Length - MaxNamedBuckets} more" : "";
        yield return KeepsQuorumWrites
            ? "Quorum writes continue."
            : $"Quorum writes stop in: {string.Join(", ", StoppedBuckets.Take(MaxNamedBuckets))}{more}.";
        yield return $"Strong buckets, tables and journals {(KeepsStrongWrites ? "continue" : "stop")}.";
        yield return $"Ring changes {(KeepsRingChanges ? "continue" : "stop")}.";
    }
}
