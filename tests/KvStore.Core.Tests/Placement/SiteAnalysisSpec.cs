using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Sites;

namespace KvStore.Core.Tests.Placement;

/// <summary>What survives the loss of a site is written as letters: data, quorum writes, strong writes, ring changes.</summary>
public sealed class SiteAnalysisSpec
{
    [Theory]
    [InlineData("abc", 3, "dqsr dqsr dqsr", null)]
    [InlineData("aabbcc", 5, "dqsr dqsr dqsr", null)]
    [InlineData("abc", 2, "dqr dqr dqr", "3 sites for 2 copies")]
    [InlineData("aaabc", 3, "dqs dqsr dqsr", "'a' has 3 of 5 members")]
    [InlineData("aabc", 3, "dqs dqsr dqsr", "'a' has 2 of 4 members")]
    [InlineData("aab", 3, "d dr", "Only two sites")]
    [InlineData("abcd", 3, "dqsr dqsr dqsr dqsr", "4 sites for 3 copies")]
    public void The_layout_decides_what_survives(string layout, int replicas, string survives, string? warning)
    {
        var ring = SitedRings.Of(layout, replicas);
        Assert.Equal(survives, Letters(SiteLoss.Of(ring, _ => true)));
        if (warning is null) Assert.Empty(SiteRules.Warnings(ring));
        else Assert.Contains(warning, string.Concat(SiteRules.Warnings(ring)), StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_that_are_down_count_as_lost_too() =>
        Assert.Equal("q q dqsr", Letters(SiteLoss.Of(SitedRings.Of("aabbcc"), node => node != Rings.Node(6))));

    [Fact]
    public void A_node_that_lacks_data_is_no_second_copy() => Assert.Equal(
        [false, true, false], SiteLoss.Of(SitedRings.Of("abc"), _ => true, [Rings.Node(2)]).Select(loss => loss.KeepsData));

    [Fact]
    public void A_node_with_a_full_disk_acknowledges_no_write()
    {
        var losses = SiteLoss.Of(SitedRings.Of("abc"), _ => true, impaired: [Rings.Node(2)], full: [Rings.Node(2)]);
        Assert.Equal([false, true, false], losses.Select(loss => loss.KeepsQuorumWrites));
        Assert.Equal([false, true, false], losses.Select(loss => loss.KeepsStrongWrites));
    }

    [Fact]
    public void A_bucket_that_needs_every_site_is_named()
    {
        var all = new BucketChange.Create(BucketName.Create("all"), BucketPolicy.Siblings, Quorum.Create(3, 1, 3));
        Assert.Null(RingSteps.ChangeBucket(SitedRings.Of("aabbcc"), all, out var ring));
        Assert.Contains("Quorum writes stop in: all.", SiteLoss.Of(ring!, _ => true)[0].Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void A_plan_describes_the_ring_that_it_leads_to()
    {
        var plan = SitedRings.Plan(SitedRings.Of("abc"), SitedRings.Join(4, "a"));
        Assert.Equal("dqs dqsr dqsr", Letters(SiteLoss.After(plan.Next)));
        Assert.Contains("'a' has 2 of 4 members", Assert.Single(plan.Warnings), StringComparison.Ordinal);
        var interrupted = SitedRings.Plan(plan.Next, new RingChange.Remove(Rings.Node(3)));
        Assert.Equal("d dr dqsr", Letters(SiteLoss.After(interrupted.Next)));
    }

    private static string Letters(IEnumerable<SiteLoss> losses) => string.Join(' ', losses.Select(loss =>
        (loss.KeepsData ? "d" : "") + (loss.KeepsQuorumWrites ? "q" : "") + (loss.KeepsStrongWrites ? "s" : "")
        + (loss.KeepsRingChanges ? "r" : "")));
}
