using Akka.Configuration;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Node.Settings;

namespace KvStore.Node.Tests;

public sealed class StaticRingSpec
{
    private static readonly string[] Members =
        ["6f1d3c5a8e7b4290a1c3e5f708192a3b@h:1", "9a4be07d15c84f3eb26d7f809142c5d1@h:2", "d3870c4f6ba1495c8e02f1a7936b5d48@h:3"];

    [Fact]
    public void Every_node_computes_the_same_ring_whatever_the_order_of_its_list()
    {
        var ring = StaticRing.Of(Settings(Members));
        var same = StaticRing.Of(Settings([.. Members.Reverse()]));
        Assert.Equal(ring.Cluster, same.Cluster);
        Assert.Equal(ring.Owners.AsEnumerable(), same.Owners);
    }

    [Fact]
    public void Nodes_with_different_lists_are_of_different_clusters() =>
        Assert.NotEqual(StaticRing.Of(Settings(Members)).Cluster, StaticRing.Of(Settings(Members[..2])).Cluster);

    [Fact]
    public void Every_key_has_as_many_distinct_primaries_as_there_are_nodes_up_to_N()
    {
        var ring = StaticRing.Of(Settings(Members));
        foreach (var partition in ring.Partitions)
            Assert.Equal(3, ring.PreferenceList(partition, 3).Primaries.Distinct().Count());
    }

    [Fact]
    public void A_new_cluster_places_by_tag_from_its_first_ring_on()
    {
        var ring = StaticRing.Of(Settings(Members));
        Assert.Equal((ClusterVersion.Highest, KeyPlacement.Tag), (ring.Level, ring.Buckets.Find(BucketName.Default)!.Placement));
    }

    [Theory]
    [InlineData(KeyPlacement.Key)]
    [InlineData(KeyPlacement.Together)]
    public void Founders_with_another_key_placement_form_another_cluster_whatever_is_set_later(
        KeyPlacement placement)
    {
        var settings = Settings(Members);
        var founded = StaticRing.Of(settings with { Cluster = settings.Cluster with { Placement = placement } });
        Assert.Equal(ClusterVersion.Highest, founded.Level);
        Assert.NotEqual(StaticRing.Of(settings).Cluster, founded.Cluster);
        Assert.True(StaticRing.Of(settings, new NodeStartup(NodeId.None), founded.Cluster).IsSameAs(founded));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void A_cluster_founded_at_a_lower_cluster_version_keeps_its_first_ring_when_its_nodes_are_upgraded(int version)
    {
        var settings = Settings(Members);
        var startup = new NodeStartup(NodeId.None);
        var founded = StaticRing.Of(settings, startup with { Highest = version }, ClusterId.None);
        Assert.Equal(ClusterVersion.Lowest, founded.Level);
        Assert.NotEqual(StaticRing.Of(settings).Cluster, founded.Cluster);
        Assert.True(StaticRing.Of(settings, startup, founded.Cluster).IsSameAs(founded));
    }

    [Fact]
    public void Founders_must_agree_on_the_split_brain_protection_whatever_is_set_later()
    {
        var settings = Settings(Members);
        var startup = new NodeStartup(NodeId.None);
        var founded = StaticRing.Of(Settings(Members, "kv-store.cluster.split-brain-protection = off"));
        Assert.False(founded.Buckets.Definitions[0].SplitBrainProtection);
        Assert.True(StaticRing.Of(settings).Buckets.Definitions[0].SplitBrainProtection);
        Assert.NotEqual(StaticRing.Of(settings).Cluster, founded.Cluster);
        Assert.True(StaticRing.Of(settings, startup, founded.Cluster).IsSameAs(founded));
    }

    [Fact]
    public void Founders_must_agree_on_the_sites_but_a_member_may_change_its_setting()
    {
        var rings = ((string[])["a, b, c", "b, a, c", ""]).Select(sites => StaticRing.Of(WithSites(sites))).ToList();
        Assert.Equal(["abc", "bac", ""], rings.Select(ring => string.Concat(ring.Sites)));
        Assert.Distinct(rings.Select(ring => ring.Cluster));
        foreach (var later in (string[])["c, b, a", "a, d", ""])
            Assert.All(rings, ring =>
                Assert.Equal(ring.Cluster, StaticRing.Of(WithSites(later), new NodeStartup(NodeId.None), ring.Cluster).Cluster));
    }

    [Theory]
    [InlineData("a", "", "2 to 16 sites")]
    [InlineData("a, b", "", "rack 'c'")]
    [InlineData("a, b, c", "kv-store.quorum { n = 1, r = 1, w = 1 }", "at least 2 copies")]
    public void No_cluster_is_founded_with_sites_that_it_cannot_keep(string sites, string more, string why) => Assert.Contains(
        why, Assert.Throws<SettingsException>(() => StaticRing.Of(WithSites(sites, more))).Message, StringComparison.Ordinal);

    private static NodeSettings WithSites(string sites, string more = "") =>
        Settings([.. Members.Zip("abc", (member, rack) => $"{member}/{rack}")], $"kv-store.cluster.sites = [{sites}]\n{more}");

    private static NodeSettings Settings(string[] members, string more = "") =>
        NodeSettings.Read(ConfigurationFactory.ParseString(
            $"{more}\nkv-store.node.id = \"{members[0][..32]}\"\n"
            + $"kv-store.cluster.members = [{string.Join(", ", members.Select(m => $"\"{m}\""))}]")
        .WithFallback(ConfigurationFiles.Reference));
}
