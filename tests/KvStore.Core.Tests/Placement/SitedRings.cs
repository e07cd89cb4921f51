using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

/// <summary>Builds and changes rings with sites. A layout such as "aabc" gives the site of each node, from node 1.</summary>
internal static class SitedRings
{
    public static Ring Of(string layout, int replicas = 3) =>
        RingPlanner.FoundWithSites(WithRacks(layout, replicas), [.. layout.Distinct().Select(site => $"{site}")]);

    public static Ring WithRacks(string layout, int replicas = 3) => RingPlanner.Create(
        Rings.Cluster, layout.Select((site, index) => Rings.Member(index + 1, rack: $"{site}".Trim())), replicas: replicas);

    public static RingChange.Join Join(int node, string site) =>
        new(Rings.Member(node, rack: site));

    public static RingPlan Plan(Ring ring, params RingChange[] changes)
    {
        Assert.Null(RingPlanner.Plan(ring, changes, partitionBytes: null, out var plan));
        return plan!;
    }

    public static Ring InPhase(Ring ring, MovePhase to) => ring.With(
        ring.Epoch, ring.Members, ring.Owners, ring.NextOwners,
        [.. ring.Phases.Select(phase => phase == MovePhase.None ? phase : to)]);

    public static Ring After(Ring ring, params RingChange[] changes) =>
        RingSteps.Settle(InPhase(Plan(ring, changes).Next, MovePhase.Done));
}
