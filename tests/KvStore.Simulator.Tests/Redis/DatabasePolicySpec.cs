using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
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
    public void An_empty_database_changes_only_while_all_nodes_are_up(int nodes) => Run(nodes, async (world, cluster) =>
    {
        cluster.Nodes.Crash(1, CrashKind.Reset);
        await world.Delay(Detection);
        Assert.Equal(RingCommands.Outcome.Refused, await ChangePolicy(cluster, via: 0));

        await cluster.Nodes.Start(1);
        await cluster.Nodes.Connected();
        await world.Delay(Detection);

        Assert.Equal(RingCommands.Outcome.Done, await ChangePolicy(cluster, via: 0));
    });

    [Fact]
    public void A_write_with_W_1_on_a_node_that_is_cut_off_is_kept() => Run(async (world, cluster) =>
    {
        await world.Delay(Detection);
        var client = await cluster.Connect(node: 1, Database);
        cluster.Nodes.Isolate(1);
        await world.Delay(Detection);
        Assert.NotEqual('-', (await client.Ask("KV.PUT key value W 1")).Kind);

        Assert.Equal(RingCommands.Outcome.Refused, await ChangePolicy(cluster, via: 0));
        await HealAndExpectWrite(cluster);
    });

    [Theory]
    [InlineData("FLUSHDB", "+OK")]
    [InlineData("DEL key", ":1")]
    public void The_hint_of_a_removed_key_does_not_prevent_the_change(string removal, string reply) =>
        Run(nodes: 5, async (world, cluster) =>
        {
            var order = PreferenceOrder(cluster);
            cluster.Nodes.Crash(order[2], CrashKind.Reset);
            await world.Delay(Detection);
            var client = await cluster.Connect(order[0], Database);
            await client.Expect("SET key value", "+OK");
            await client.Expect(removal, reply);
            await cluster.Nodes.Start(order[2]);
            await cluster.Nodes.Connected();
            await world.Delay(Second);

            Assert.Equal(RingCommands.Outcome.Done, await ChangePolicy(cluster, via: order[0]));
        });

    /// <summary>The transaction is divided into parts that the new placement puts into one partition.</summary>
    [Fact]
    public void A_transaction_that_waits_through_a_change_of_placement_is_refused() => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(node: 0, Database);
        await client.Expect("MULTI", "+OK");
        await client.Expect("INCR a", "+QUEUED");
        await client.Expect("INCR b", "+QUEUED");
        var change = ChangePolicy(cluster, via: 0, KeyPlacement.Together);
        while (cluster.Nodes.Ring(0)!.Paused.IsEmpty) await world.Delay(Second / 10_000);

        Assert.StartsWith("-TRYAGAIN", $"{await client.Ask("EXEC")}", StringComparison.Ordinal);

        Assert.Equal(RingCommands.Outcome.Done, await change);
        await client.Expect("EXISTS a b", ":0");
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

        cluster.Nodes.Isolate(order[absent]);
        await world.Delay(Detection);

        // The node that returns reaches only the one that makes the change, so two primaries stay empty.
        var via = absent == 4 ? order[2] : order[4];
        var others = order.Where(node => node != via && node != order[returning]);
        cluster.Nodes.HealAll();
        cluster.Nodes.Isolate(order[absent]);
        world.Network.Partition([cluster.Nodes.Machine(order[returning])], others.Select(cluster.Nodes.Machine));
        await world.Delay(5 * Detection);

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

    private static async Task<RingCommands.Outcome> ChangePolicy(RedisCluster cluster, int via, KeyPlacement? placement = null)
    {
        var change = new BucketChange.Create(BucketName.Create(Database), BucketPolicy.LastWriterWins, Quorum.Default);
        var answer = await cluster.Nodes.Node(via)!.RingOwner.Ask<RingCommands.Answered>(
            new RingCommands.ChangeBucket(change with { Placement = placement }), Timeout.InfiniteTimeSpan);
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
