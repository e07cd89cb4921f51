using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

public sealed class SiteOrderSpec
{
    [Fact]
    public void The_order_of_the_sites_changes_no_preference_list()
    {
        var plain = SitedRings.WithRacks("aabbcc");
        foreach (var ring in new[] { plain.WithSites("a", "b", "c"), plain.WithSites("c", "b", "a") })
        {
            foreach (var (partition, n) in ring.Partitions.SelectMany(one => new[] { (one, 2), (one, 3) }))
            {
                var before = plain.PreferenceList(partition, n);
                var after = ring.PreferenceList(partition, n);
                Assert.Equal(before.Primaries.Concat(before.Fallbacks), after.Primaries.Concat(after.Fallbacks));
            }
        }
    }

    [Fact]
    public void Candidates_and_slots_follow_the_order_of_the_sites()
    {
        var ring = SitedRings.Of("aabbcc").WithSites("c", "a", "b");
        Assert.All(Lists(ring), list => Assert.Equal("cab", string.Concat(list.Candidates.Select(ring.SiteOf))));
        var slots = new SlotMap(ring, BucketName.Default, ring.Voters().ToHashSet(), []);
        Assert.All(slots.Ranges(), range => Assert.Equal("c", ring.SiteOf(range.Leader)));
    }

    [Fact]
    public void A_new_primary_in_the_preferred_site_is_the_last_candidate_while_it_is_filled()
    {
        var plan = SitedRings.Plan(SitedRings.Of("abc"), SitedRings.Join(9, "a"));
        var list = SitedRings.InPhase(plan.Next, MovePhase.WriteBothReadOld).PreferenceList(plan.Moves[0].Partition, 3);
        Assert.Equal([Rings.Node(1), Rings.Node(2), Rings.Node(3), Rings.Node(9)], list.Candidates.AsEnumerable());
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("aabbcc", "")]
    [InlineData("aaabc", "")]
    [InlineData("aaaabbbcc", "")]
    [InlineData("aaabb", "")]
    [InlineData("aabbccddee", "")]
    [InlineData("abc", "abcabc")]
    [InlineData("abc", "aaabbc")]
    [InlineData("aabbcc", "ccca")]
    [InlineData("aaabb", "ccdd")]
    public void Leaders_are_spread_evenly_over_whichever_site_is_preferred(string founders, string joiners)
    {
        var ring = SitedRings.Of(founders).WithSites("a", "b", "c", "d", "e");
        AssertEven(ring);
        foreach (var site in joiners)
            AssertEven(ring = SitedRings.After(ring, SitedRings.Join(ring.Members.Length + 1, $"{site}")));
        AssertEven(SitedRings.After(ring, new RingChange.Leave(Rings.Node(1))));
    }

    [Fact]
    public void A_node_that_joins_or_leaves_moves_copies_only_within_its_site()
    {
        var ring = SitedRings.Of("aabbbcc");
        foreach (var change in new RingChange[] { SitedRings.Join(9, "b"), new RingChange.Leave(Rings.Node(3)) })
        {
            var plan = SitedRings.Plan(ring, change);
            var nodes = plan.Moves.SelectMany(move => move.Fills).SelectMany(fill => fill.Sources.Add(fill.Receiver));
            Assert.Equal("b", Assert.Single(nodes.Select(plan.Next.SiteOf).Distinct()));
        }
    }

    private static void AssertEven(Ring ring)
    {
        foreach (var site in ring.Members.GroupBy(member => member.Rack))
        {
            var leaders = Lists(ring.WithSites([site.Key, .. ring.Sites.Remove(site.Key)])).ToLookup(list => list.Candidates[0]);
            var led = site.Select(member => leaders[member.Id].Count()).ToList();
            Assert.True(led.Max() <= 1.1 * led.Average(), $"{ring.Members.Length} nodes, {site.Key}: {string.Join(' ', led)}");
        }
    }

    private static IEnumerable<PreferenceList> Lists(Ring ring) => ring.Partitions.Select(one => ring.PreferenceList(one, 3));
}
