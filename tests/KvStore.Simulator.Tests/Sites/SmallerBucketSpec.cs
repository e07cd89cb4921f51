using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Tests.Redis;

namespace KvStore.Simulator.Tests.Sites;

/// <summary>Tests ring changes with a bucket whose N is below the ring's.</summary>
[Trait("Run", "Release")]
public sealed class SmallerBucketSpec
{
    private const string Small = "small", NoSites = "kv-store.cluster.sites = []";
    private const int Keys = 200;

    [Theory]
    [InlineData("aaaa", 1, NoSites)]
    [InlineData("aaaa", 2, NoSites)]
    [InlineData("abcd", 2, "")]
    public void Reads_see_every_write_right_after_a_join_and_a_leave(string layout, int n, string settings) =>
        SiteScript.Run(layout, async (_, sites) =>
        {
            var nodes = sites.Nodes;
            await sites.Redis.Create(new(BucketName.Create(Small), BucketPolicy.Siblings, Quorum.Create(n, r: 1, w: n)));
            await Across("join", members: 5, () => Task.FromResult(nodes.Add(site: "a")));
            await Across("leave", members: 4, () => nodes.StageLeave(via: 0, leaver: 1));

            async Task Across(string value, int members, Func<Task> stage)
            {
                // The logs take part in a move that only reorders their members.
                string[] buckets = [RedisCluster.Strong, Small];
                foreach (var bucket in buckets) await ForAllKeys(sites, 0, bucket, key => $"SET k{key} {value}", "+OK");
                await stage();
                await nodes.CommitStaged(0, ring => ring.IsChanging || ring.Members.Length == members);
                await nodes.Settled();
                Assert.Equal(members, nodes.Ring(0)!.Members.Length);
                await Task.WhenAll(
                    from node in sites.Serving
                    from bucket in buckets
                    select ForAllKeys(sites, node, bucket, key => $"GET k{key}", $"${value}"));
            }
        }, settings: $"kv-store.cluster.partitions = 64\n{settings}");

    [Theory]
    [InlineData("aabbc")]
    public void A_bucket_created_during_a_leave_keeps_its_writes(string layout) => SiteScript.Run(layout, async (_, sites) =>
    {
        await sites.Nodes.StageLeave(via: 0, leaver: 1);
        await sites.Nodes.CommitStaged(0, ring => ring.IsChanging);
        var create = new BucketChange.Create(BucketName.Create(Small), BucketPolicy.Siblings, Quorum.Create(2, r: 1, w: 2));
        await sites.Nodes.Node(0)!.RingOwner.Ask(new RingCommands.ChangeBucket(create), Timeout.InfiniteTimeSpan);
        await ForAllKeys(sites, 0, Small, key => $"SET k{key} v", "+OK");
        Assert.True(sites.Nodes.Ring(0)!.IsChanging);
        await sites.Nodes.Settled();
        await Task.WhenAll(sites.Serving.Select(node => ForAllKeys(sites, node, Small, key => $"GET k{key}", "$v")));
    }, settings: $"kv-store.cluster.partitions = 256\n{NoSites}");

    private static async Task ForAllKeys(SiteCluster sites, int node, string bucket, Func<int, string> command, string reply)
    {
        var client = await sites.Redis.Connect(node, bucket);
        for (var key = 0; key < Keys; key++) client.Send(command(key));
        for (var key = 0; key < Keys; key++) Assert.Equal(reply, await client.Next());
    }
}
