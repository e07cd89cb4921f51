using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// The conditions under which a ring can keep every write in two sites. Pure.
/// <para>Invariants of a ring with sites: (1) each member's rack is a site, though a site may have no member; (2) the owners and
/// the next owners each span two sites; (3) each bucket has at least two copies. By <see cref="RingWalk"/>, every set of
/// primaries then spans two sites.</para>
/// </summary>
internal static class SiteRules
{
    public const int MaxSites = 16;

    /// <summary>Returns why a list cannot be the sites of any cluster, or null. An empty list means no sites.</summary>
    public static string? ProblemOf(IReadOnlyList<string> sites)
    {
        if (sites.Count is 1 or > MaxSites)
            return $"A cluster has 2 to {MaxSites} sites, not {sites.Count}. Name all of them, the preferred one first.";
        if (sites.Any(site => site.Length is 0 or > RingMember.MaxTextLength || site.Any(c => c == ',' || char.IsControl(c))))
            return $"A site's name has 1 to {RingMember.MaxTextLength} characters, without commas or control characters.";
        return sites.CountBy(site => site).FirstOrDefault(named => named.Value > 1).Key is { } twice
            ? $"Site '{twice}' is named twice. Name each site once."
            : null;
    }

    /// <summary>Returns why a ring cannot have these sites, and what to do about it, or null.</summary>
    public static string? ProblemOf(Ring ring, ImmutableArray<string> sites)
    {
        if (sites.IsEmpty) return ring.ChosenSites is null ? "This cluster has no sites to turn off." : null;
        if (ProblemOf(sites) is { } problem) return problem;
        if (ring.Members.FirstOrDefault(member => !sites.Contains(member.Rack)) is { } outside)
            return outside.Rack.Length == 0
                ? $"Node {outside.Id.Short()} ({outside.Address}) has no rack. Every node needs its site as its rack, "
                    + "from its first start. Replace a member that has none."
                : $"Node {outside.Id.Short()} ({outside.Address}) is in rack '{outside.Rack}', which is not among the sites. "
                    + "Name that site too, or remove its nodes first.";
        if (!SpansSites(ring, ring.Owners) || !SpansSites(ring, ring.NextOwners) || !StaysInTwoSites(ring))
            return "All partitions are in one site, or will be. Add a node in another site first.";
        return ring.Buckets.Definitions.Select(bucket => ProblemOf(ring, bucket)).FirstOrDefault(found => found is not null);
    }

    /// <summary>Returns why a ring with sites cannot have a bucket, or null.</summary>
    public static string? ProblemOf(Ring ring, BucketDefinition bucket) => ring.CopiesOf(bucket) < 2
        ? $"Bucket '{bucket.Name}' has N = 1, so its writes cannot be in two sites. With sites, use N = 2 or more."
        : null;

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

    /// <summary>Whether a node may become a member.</summary>
    public static bool Admits(Ring ring, RingMember member) => !ring.HasSites || ring.Sites.Contains(member.Rack);

    /// <summary>Whether two sites have members after the current change, and after the removals that follow it.</summary>
    public static bool StaysInTwoSites(Ring ring) =>
        SpansSites(ring, ring.Members.Where(member => member.Stays).Select(member => member.Id));

    /// <summary>Whether these members are in at least two racks.</summary>
    public static bool SpansSites(Ring ring, IEnumerable<NodeId> nodes) =>
        nodes.DistinctBy(node => ring.Member(node)!.Rack).Skip(1).Any();
}
