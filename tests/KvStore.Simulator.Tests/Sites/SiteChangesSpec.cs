using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Sites;

[Trait("Run", "Release")]
public sealed class SiteChangesSpec
{
    private const string Small = "kv-store.cluster.partitions = 64\n";
    private const int Keys = 64;

    [Fact]
    public void Leaders_follow_a_new_order_under_load_and_return_after_a_cut() => SiteScript.Run("aabbcc", async (world, sites) =>
    {
        var load = new SiteLoad(world, sites.Nodes);
        await load.Prepare();
        await AssertLeadersIn("a", world, sites);

        var requests = load.Run(200, world.Delay(TimeSpan.FromSeconds(4)));
        await world.Delay(TimeSpan.FromSeconds(1));
        await Do(sites, new RingCommands.SetSites(["b", "c", "a"]));
        Assert.DoesNotContain(await requests, request => request.Result != RequestResult.Done);
        await AssertLeadersIn("b", world, sites);

        sites.Cut("b");
        await world.Delay(TimeSpan.FromSeconds(10));
        await AssertLeadersIn("c", world, sites);
        sites.Nodes.HealAll();
        await sites.Nodes.Connected();
        await world.Delay(TimeSpan.FromSeconds(15));
        await AssertLeadersIn("b", world, sites);
        Assert.Empty(await load.Check(0));
    }, settings: Small);

    [Fact]
    public void A_lost_site_is_dropped_and_another_takes_its_place() => SiteScript.Run("aabbc", async (world, sites) =>
    {
        var load = new SiteLoad(world, sites.Nodes);
        var lost = sites.Nodes.Node(4)!.Settings.Id;
        await load.Prepare();
        await load.Run(100, world.Delay(TimeSpan.FromSeconds(1)));
        sites.Destroy("c");
        await Do(sites, new RingCommands.Stage(new RingChange.Remove(lost)));
        await sites.Nodes.CommitStaged(0, ring => ring.IsLost(lost) || !ring.Contains(lost));
        await sites.Nodes.Settled();

        await Do(sites, new RingCommands.SetSites(["d", "a", "b"]));
        foreach (var other in (string[])["a", "b"]) world.Network.SetDistance("d", other, SiteCluster.Near, TimeSpan.Zero);
        sites.Nodes.Add("kv-store.cluster.sites = []", site: "d");
        await sites.Nodes.CommitStaged(0, ring => ring.Members.Length == 5);
        await sites.Nodes.Settled();
        await AssertLeadersIn("d", world, sites);
        Assert.Empty(await load.Check(0));
    }, settings: Small);

    [Fact]
    public void The_survivor_of_two_sites_writes_again_once_sites_are_off() => SiteScript.Run("aab", async (world, sites) =>
    {
        var load = new SiteLoad(world, sites.Nodes);
        await load.Prepare();
        sites.Kill("b");
        await world.Delay(TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(await load.Probe([0, 1]), request => request is { IsWrite: true, Result: RequestResult.Done });

        await Do(sites, new RingCommands.SetSites([]));
        await world.Delay(TimeSpan.FromSeconds(5));
        Assert.DoesNotContain(await load.Probe([0, 1]), request => request.Result != RequestResult.Done);
        Assert.Empty(await load.Check(0));
    }, settings: Small);

    [Fact]
    public void A_cluster_without_sites_adopts_the_setting() => SiteScript.Run("abc", async (world, sites) =>
    {
        Assert.False(sites.Nodes.Ring(0)!.HasSites);
        await sites.Nodes.Stop(2);
        sites.Nodes.Set(2, "kv-store.cluster.sites = [b, a, c]");
        await sites.Nodes.Start(2);
        await world.Delay(TimeSpan.FromSeconds(15));
        await AssertLeadersIn("b", world, sites);
    }, settings: Small + "kv-store.cluster.sites = []");

    [Fact]
    public void A_node_accepts_edited_sites_only_after_the_command() => SiteScript.Run("abc", async (_, sites) =>
    {
        var refusal = await Assert.ThrowsAsync<Node.NodeStoppedException>(() => Restart("[b, a, c]"));
        Assert.Matches(@"sites is \[b, a, c\], but the cluster has \[a, b, c\].*kv sites", refusal.Message);

        await Restart("[a, b, c]");
        await sites.Nodes.Connected();
        await Do(sites, new RingCommands.SetSites(["b", "a", "c"]));
        await sites.Nodes.Settled();
        await Restart("[a, b, c]");
        await Restart("[b, a, c]");

        async Task Restart(string order)
        {
            await sites.Nodes.Stop(2);
            sites.Nodes.Set(2, $"kv-store.cluster.sites = {order}");
            await sites.Nodes.Start(2);
        }
    }, settings: Small);

    [Theory]
    [InlineData("aab", false)]
    [InlineData("abc", true)]
    public void A_node_can_be_spared_unless_the_members_are_in_two_sites(string layout, bool isSafe) =>
        SiteScript.Run(layout, async (world, sites) =>
        {
            var readiness = sites.Nodes.Node(2)!.Readiness;
            await Do(sites, new RingCommands.SetSites(["b", "a", "c"]));
            await world.Delay(TimeSpan.FromSeconds(15));
            if (isSafe) Assert.Null(readiness.WhyNotSafe());
            else Assert.StartsWith("A write needs both sites", readiness.WhyNotSafe(), StringComparison.Ordinal);

            await Do(sites, new RingCommands.SetSites([]));
            await sites.Nodes.Settled();
            Assert.Null(readiness.WhyNotSafe());
        }, settings: Small);

    private static async Task Do(SiteCluster sites, object command)
    {
        var answer = await sites.Nodes.Node(0)!.RingOwner.Ask<RingCommands.Answered>(command, Timeout.InfiniteTimeSpan);
        Assert.True(answer.Outcome == RingCommands.Outcome.Done, answer.Message);
    }

    /// <summary>
    /// A write through the site's first node takes one round trip only if its leader is in that site. Elections are on demand,
    /// so the first two writes of a key do not count.
    /// </summary>
    private static async Task AssertLeadersIn(string site, World world, SiteCluster sites)
    {
        var leaders = sites.In(site);
        var roundTrip = site == "c" ? SiteCluster.Far : SiteCluster.Near;
        var before = Array.ConvertAll(leaders, node => sites.Nodes.Node(node)!.Requests.Started);
        foreach (var bucket in new[] { RedisCluster.Default, RedisCluster.Strong })
        {
            var connection = await sites.Redis.Connect(leaders[0], bucket);
            for (var write = 0; write < 3 * Keys; write++)
            {
                var sent = world.Now;
                Assert.Equal(RequestResult.Done, (await connection.Ask($"SET led{write % Keys} 1")).Result);
                Assert.True(write < 2 * Keys || world.Now - sent < 2 * roundTrip, $"{bucket} in {site}: {world.Now - sent}");
            }
        }

        var ran = leaders.Zip(before, (node, then) => sites.Nodes.Node(node)!.Requests.Started - then).ToList();
        Assert.True(ran.Min() > 0.7 * ran.Average(), $"the nodes of {site} ran {string.Join(' ', ran)}");
    }
}
