using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;

namespace KvStore.Core.Tests.Placement;

public sealed class SiteRulesSpec
{
    private static readonly BucketChange.Create OneCopy =
        new(BucketName.Create("single"), BucketPolicy.Siblings, Quorum.OfMajorities(1));

    [Theory]
    [InlineData("abc", "a", "2 to 16 sites")]
    [InlineData("abc", "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q", "2 to 16 sites")]
    [InlineData("abc", "a,b,c,a", "named twice")]
    [InlineData("abc", "a,b,c,", "1 to 255 characters")]
    [InlineData("abc", "a,b,c,d\n", "control characters")]
    [InlineData("abc", "a,b", "rack 'c'")]
    [InlineData("ab ", "a,b", "has no rack")]
    [InlineData("aaa", "a,b", "in one site")]
    public void Sites_that_cannot_hold_a_write_twice_are_refused(string layout, string sites, string why)
    {
        var ring = SitedRings.WithRacks(layout).Next();
        Assert.Contains(why, RingSteps.ChangeSites(ring, [.. sites.Split(',')], out _), StringComparison.Ordinal);
    }

    [Fact]
    public void While_partitions_move_sites_can_be_reordered_but_not_turned_on()
    {
        var changing = SitedRings.Plan(SitedRings.Of("abc"), SitedRings.Join(4, "a")).Next;
        Assert.Null(RingSteps.ChangeSites(changing, ["c", "b", "a"], out var next));
        Assert.All(changing.Partitions, one => Assert.Equal(next!.Epoch, PartitionEpochs.Carry(changing, next).EpochOf(one)));
        Assert.Contains("moving", RingSteps.ChangeSites(changing.WithSites([]), changing.Sites, out _), StringComparison.Ordinal);
    }

    [Fact]
    public void Sites_and_buckets_with_one_copy_exclude_each_other()
    {
        var ring = SitedRings.Of("abc");
        Assert.Contains("N = 1", RingSteps.ChangeBucket(ring, OneCopy, out _)!.Words, StringComparison.Ordinal);
        Assert.Null(RingSteps.ChangeBucket(ring.WithSites([]), OneCopy, out var plain));
        Assert.Contains("N = 1", RingSteps.ChangeSites(plain!, ring.Sites, out _), StringComparison.Ordinal);

        var restore = BucketPlan.Of(plain!.Buckets.Find(OneCopy.Name)!, ClusterVersion.V7, ring, isEmpty: true);
        Assert.Null(RingSteps.ChangeBucket(ring, Assert.Single(restore.Changes), out _));
        Assert.Contains("gets N=3", restore.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void A_site_is_named_before_its_nodes_join_and_dropped_after_they_are_removed()
    {
        var ring = SitedRings.Of("abc");
        Assert.Equal(RingRefusal.UnknownSite, RingPlanner.RefuseOne(ring, SitedRings.Join(4, "d")));
        Assert.Null(RingSteps.ChangeSites(ring, ["a", "b", "c", "d"], out var wider));
        ring = SitedRings.After(wider!, SitedRings.Join(4, "d"), new RingChange.Remove(Rings.Node(3)));
        Assert.Contains("'c' has no members", Assert.Single(SiteRules.Warnings(ring)), StringComparison.Ordinal);
        Assert.Null(RingSteps.ChangeSites(ring, ["a", "b", "d"], out _));
    }

    [Fact]
    public void No_plan_leaves_one_site_until_sites_are_turned_off()
    {
        var ring = SitedRings.Of("aaab");
        RingChange[] removal = [new RingChange.Remove(Rings.Node(4))];
        Assert.Equal(RingRefusal.OneSite, RingPlanner.Plan(ring, removal, null, out _));
        var changing = SitedRings.Plan(ring, SitedRings.Join(5, "a")).Next;
        Assert.Equal(RingRefusal.OneSite, RingPlanner.Plan(changing, removal, null, out _));
        Assert.Null(RingSteps.ChangeSites(ring, [], out var off));
        Assert.Null(RingPlanner.Plan(off!, removal, null, out _));
    }

    [Theory]
    [InlineData("aaabc", true, "Only two sites")]
    [InlineData("aabcc", false, "sites are turned off")]
    public void A_recovery_keeps_the_sites_if_two_survive(string layout, bool hasSites, string consequence)
    {
        var ring = SitedRings.Of(layout);
        var recovered = DisasterRecovery.RecoverAtRisk(ring, Enumerable.Range(1, 3).Select(Rings.Node).ToHashSet());
        Assert.Equal((hasSites, true), (recovered.HasSites, recovered.ChosenSites.HasValue));
        Assert.Contains(consequence, string.Concat(DisasterRecovery.Consequences(ring, recovered)), StringComparison.Ordinal);
    }
}
