using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>A database gets another policy only if no node can have acknowledged a write to it.</summary>
public sealed class DatabasePolicySpec
{
    private const string Database = "db3";

    /// <summary>The time in which nodes notice a failure, and after which a new node uses fallbacks.</summary>
    private static readonly TimeSpan Detection = 6 * Second;

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void An_empty_database_changes_while_one_node_is_down(int nodes) => Run(nodes, async (world, cluster) =>
    {
        cluster.Nodes.Crash(1, CrashKind.Reset);
        await world.Delay(Detection);

        Assert.Equal(RingCommands.Outcome.Done, await ChangePolicy(cluster, via: 0));
    });

    /// <summary>With R = 1, the majority can count every partition, whichever two nodes are missing.</summary>
    [Fact]
    public void A_write_on_the_other_side_of_a_network_partition_is_kept() => Run(nodes: 5, async (world, cluster) =>
    {
        var order = PreferenceOrder(cluster);
        await WriteOnMinority(cluster, order[0], order[3]);

        Assert.Equal(RingCommands.Outcome.Refused, await ChangePolicy(cluster, via: order[1]));
        await HealAndExpectWrite(cluster);
    }, settings: "kv-store.quorum.r = 1");

    /// <summary>The writers are given by their places in the key's preference list, in which 3 and 4 are the fallbacks.</summary>
    [Theory]
    [InlineData(0, 3)]
    [InlineData(3, 0)]
    [InlineData(3, 4)]
    public void An_undelivered_write_is_kept(int returning, int absent) => Run(nodes: 5, async (world, cluster) =>
    {
        var order = PreferenceOrder(cluster);
        await WriteOnMinority(cluster, order[returning], order[absent]);

        // Only the node that makes the change reaches the one that returns, so that the other primaries stay empty.
        cluster.Nodes.HealAll();
        cluster.Nodes.Isolate(order[absent]);
        var via = absent == 4 ? order[2] : order[4];
        var cutOff = order.Take(3).Where(node => node != via && node != order[returning]);
        world.Network.Partition([cluster.Nodes.Machine(order[returning])], cutOff.Select(cluster.Nodes.Machine));
        await world.Delay(Detection);

        Assert.Equal(RingCommands.Outcome.Refused, await ChangePolicy(cluster, via));
        await HealAndExpectWrite(cluster);
    });

    private static int[] PreferenceOrder(RedisCluster cluster)
    {
        var ids = Enumerable.Range(0, cluster.Nodes.Count).Select(cluster.Nodes.Id).ToList();
        var list = cluster.Nodes.Ring(0)!.PreferenceList(new BucketKey(BucketName.Create(Database), Key.Of("key")), 3);
        return [.. list.Primaries.Concat(list.Fallbacks).Select(node => ids.IndexOf(node))];
    }

    private static async Task WriteOnMinority(RedisCluster cluster, int one, int other)
    {
        await cluster.World.Delay(Detection);
        var client = await cluster.Connect(one, Database);
        cluster.Nodes.Split([one, other]);
        await cluster.World.Delay(Detection);
        await client.Expect("SET key value", "+OK");
    }

    private static async Task<RingCommands.Outcome> ChangePolicy(RedisCluster cluster, int via)
    {
        var change = new BucketChange.Create(BucketName.Create(Database), BucketPolicy.LastWriterWins, Quorum.Default);
        var answer = await cluster.Nodes.Node(via)!.RingOwner.Ask<RingCommands.Answered>(
            new RingCommands.ChangeBucket(change), Timeout.InfiniteTimeSpan);
        return answer.Outcome;
    }

    private static async Task HealAndExpectWrite(RedisCluster cluster)
    {
        cluster.Nodes.HealAll();
        await cluster.Nodes.Connected();
        await cluster.World.Delay(20 * Second);
        Assert.Equal("value", (await cluster.Ask(Database, "GET key")).Text);
    }
}
