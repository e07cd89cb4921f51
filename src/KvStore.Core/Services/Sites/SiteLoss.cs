using System.Collections.Immutable;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Sites;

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
    /// <param name="ring">The ring.</param>
    /// <param name="isReachable">Selects the members that are up.</param>
    /// <param name="impaired">The members whose copies are not all intact.</param>
    /// <param name="full">The members whose disks are full. They still vote on the ring.</param>
    public static ImmutableArray<SiteLoss> Of(
        Ring ring, Func<NodeId, bool> isReachable, IEnumerable<NodeId>? impaired = null, IEnumerable<NodeId>? full = null)
    {
        var up = ring.Voters().Where(isReachable).ToList();
        return [.. ring.Sites.Select(site => Of(ring, site, LeftWithout(site), impaired ?? [], full ?? []))];

        HashSet<NodeId> LeftWithout(string site) => [.. up.Where(node => ring.SiteOf(node) != site)];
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

    private static SiteLoss Of(
        Ring ring, string site, HashSet<NodeId> left, IEnumerable<NodeId> impaired, IEnumerable<NodeId> full)
    {
        var writable = left.Except(full).ToHashSet();
        var stopped = ring.Buckets.Definitions.Where(bucket => !bucket.IsStrong).GroupBy(bucket => bucket.Quorum)
            .Where(alike => !AcceptsWrites(ring, alike.Key, writable))
            .SelectMany(alike => alike.Select(bucket => bucket.Name));
        // Any member may hold a write's second copy, as a primary or as a fallback.
        var keepsData = !SiteRules.SpansSites(ring, ring.Members.Select(member => member.Id).Except(left.Except(impaired)));
        var logs = Quorum.OfMajorities(ring.InForce(Quorum.OfMajorities(ring.Replicas)).N, sloppy: false);
        return new SiteLoss(
            site, ring.Members.Count(member => member.Rack == site), keepsData, [.. stopped],
            AcceptsWrites(ring, logs, writable), left.Count >= ring.Majority);
    }

    /// <summary>Whether the remaining nodes can acknowledge a write in every partition.</summary>
    private static bool AcceptsWrites(Ring ring, Quorum quorum, HashSet<NodeId> left) =>
        ring.Partitions.Select(partition => ring.PreferenceList(partition, quorum.N)).All(list =>
            list.HasSitesFor(quorum, left.Contains)
            && list.Primaries.Count(left.Contains) >= quorum.Among(list.Primaries.Length).PW);

    private IEnumerable<string> Consequences()
    {
        yield return KeepsData
            ? "No acknowledged write is lost."
            : "Acknowledged writes may be lost, because nodes of another site are down or lack data.";
        var more = StoppedBuckets.Length > MaxNamedBuckets ? $" and {StoppedBuckets.Length - MaxNamedBuckets} more" : "";
        yield return KeepsQuorumWrites
            ? "Quorum writes continue."
            : $"Quorum writes stop in: {string.Join(", ", StoppedBuckets.Take(MaxNamedBuckets))}{more}.";
        yield return $"Strong buckets, tables and journals {(KeepsStrongWrites ? "continue" : "stop")}.";
        yield return $"Ring changes {(KeepsRingChanges ? "continue" : "stop")}.";
    }
}
