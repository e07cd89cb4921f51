using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Sites;
using KvStore.Http.WebUi.Responses;
using KvStore.Node;

namespace KvStore.Http.WebUi;

/// <summary>
/// The sites in a <see cref="ClusterView"/>. The analysis of their loss visits every partition, so it is kept until the ring or
/// a member's state changes. Thread-safe.
/// </summary>
internal sealed class SiteView(KvNode node)
{
    private volatile Analysis? _last;

    /// <summary>Returns the sites in the order of preference, or null for a ring without sites.</summary>
    public ShownSites? Show(Ring ring)
    {
        if (!ring.HasSites) return null;
        var reachable = ring.Members.Select(member => member.Id).Where(node.IsReachable).ToHashSet();
        var safety = node.Safety;
        var impaired = safety.Problems.Select(problem => problem.Node).ToHashSet();
        var full = safety.FullNodes.ToHashSet();
        if (_last is not { } analysis || !ReferenceEquals(analysis.Ring, ring) || !analysis.Reachable.SetEquals(reachable)
            || !analysis.Impaired.SetEquals(impaired) || !analysis.Full.SetEquals(full))
        {
            var losses = SiteLoss.Of(ring, reachable.Contains, impaired, full);
            _last = analysis = new Analysis(ring, reachable, impaired, full, losses);
        }
        var ordered = analysis.Losses.Select(loss => new ShownSites.Site(
            Name: loss.Site,
            Harmless: loss.IsHarmless,
            IfLost: loss.Summary,
            RoundTrip: reachable.Where(member => ring.SiteOf(member) == loss.Site)
                .Select(member => node.Distances.RoundTripTo(member).TotalMicroseconds).DefaultIfEmpty().Max()));
        return new ShownSites([.. ordered], [.. SiteRules.Warnings(ring)]);
    }

    private sealed record Analysis(
        Ring Ring, HashSet<NodeId> Reachable, HashSet<NodeId> Impaired, HashSet<NodeId> Full, ImmutableArray<SiteLoss> Losses);
}
