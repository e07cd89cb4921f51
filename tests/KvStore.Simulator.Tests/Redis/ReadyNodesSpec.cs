using KvStore.Core.Health;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Readiness, and how clients are led to a ready node. Node i announces the address ni:6380.</summary>
public sealed class ReadyNodesSpec
{
    private const string AskMaster = "SENTINEL get-master-addr-by-name mymaster";

    [Fact]
    public void All_nodes_name_one_master_and_announce_its_successor() => Run(async (world, cluster) =>
    {
        var nodes = await Begin(cluster);
        foreach (var node in nodes) await (await cluster.Connect(node)).Expect(AskMaster, $"*[$n{nodes[0]} $6380]");
        var client = await cluster.Connect(nodes[2]);
        var subscriber = await cluster.Connect(nodes[2]);
        await client.Expect("SENTINEL get-master-addr-by-name other", "_");
        await client.Expect("SENTINEL REPLICAS other", "-ERR No such master with that name");
        Assert.Equal(2, (await client.Ask("SENTINEL REPLICAS mymaster")).Items!.Length);
        Assert.Equal(2, (await client.Ask("SENTINEL SENTINELS mymaster")).Items!.Length);
        // The handshakes of StackExchange.Redis with a sentinel, of redis-py, and of StackExchange.Redis with a master.
        await Handshake("PING", '*', "sentinel");
        await Handshake("CLIENT SETINFO lib-name redis-py", '*', "standalone");
        await Handshake("CLIENT SETINFO lib-name SE.Redis", '-', "standalone");
        await Handshake("CONFIG GET databases", '-', "standalone");
        await Handshake("PING", '-', "standalone", last: "GET __Booksleeve_TieBreak");
        await subscriber.Ask("SUBSCRIBE +switch-master");

        cluster.Nodes.Crash(nodes[0], CrashKind.Reset);

        var announced = subscriber.Next();
        Assert.InRange(await world.Time(announced), TimeSpan.Zero, Second);
        Assert.Equal($"*[$message $+switch-master $mymaster n{nodes[0]} 6380 n{nodes[1]} 6380]", await announced);
        await client.Expect(AskMaster, $"*[$n{nodes[1]} $6380]");

        async Task Handshake(string first, char kind, string mode, string last = "PING")
        {
            var connection = cluster.Nodes.Listener(0)!.Connect();
            connection.Send(first, "SENTINEL MASTERS", "INFO server");
            await world.Delay(Second / 5);
            connection.Send(last);
            var replies = await connection.Receive(3);
            Assert.Equal(kind, replies[1].Kind);
            Assert.Contains($"redis_mode:{mode}", replies[2].Text, StringComparison.Ordinal);
        }
    });

    [Fact]
    public void A_node_that_is_cut_off_disconnects_its_clients_and_names_no_master() => Run(async (world, cluster) =>
    {
        await Begin(cluster);
        var idle = await cluster.Connect(0);
        var elsewhere = await Waiting(cluster, 1, "BRPOP jobs 0");
        cluster.Nodes.Isolate(0);
        Assert.InRange(await world.Time(idle.Receive()), 2 * Second, 12 * Second);

        var worker = await Waiting(cluster, 0, "BRPOP jobs 0");
        var subscriber = await Waiting(cluster, 0, "SUBSCRIBE news");
        var client = await cluster.Connect(0);
        await world.Delay(2 * Second);
        Assert.Equal((true, true, false), (worker.IsClosed, subscriber.IsClosed, elsewhere.IsClosed));
        await client.Expect(AskMaster, "_");
        Assert.StartsWith("TRYAGAIN", (await client.Ask("PING")).Text, StringComparison.Ordinal);

        cluster.Nodes.HealAll();
        await cluster.Nodes.Connected();
        await client.Expect("PING", "+PONG");
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_minority_disconnects_only_the_clients_that_block_on_strong_keys() => Run(nodes: 5, async (world, cluster) =>
    {
        await Begin(cluster);
        var strong = await cluster.Connect(0, RedisCluster.Strong);
        var sloppy = await Waiting(cluster, 0, "BRPOP jobs 0");
        strong.Send("BRPOP jobs 0");
        await world.Delay(Second);
        cluster.Nodes.Split([0, 1]);
        await world.Delay(15 * Second);
        Assert.Equal((true, false), (strong.IsClosed, sloppy.IsClosed));
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_joiner_is_not_ready_before_it_has_its_partitions() => Run(async (world, cluster) =>
    {
        var joiner = cluster.Nodes.Add();
        _ = cluster.Nodes.CommitStaged(0, ring => ring.Members.Length == 4);
        while (cluster.Nodes.Node(joiner) is not { } node || node.Readiness.WhyNotReady() is not null)
            await world.Delay(Second / 100);
        Assert.False(cluster.Nodes.Ring(joiner)!.IsChanging);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_node_that_is_not_ready_is_not_named_by_the_others() => Run(
        nodes: 3,
        async (world, cluster) =>
        {
            var nodes = await Begin(cluster);
            await cluster.Nodes.Stop(nodes[2]);
            await cluster.Nodes.Stop(nodes[0]);
            await cluster.Nodes.Start(nodes[0]);
            cluster.Nodes.Listener(nodes[0])!.StartFailover("again:6380");
            await world.Delay(15 * Second);
            Assert.Equal(StartupCheck.Alone, cluster.Nodes.Node(nodes[0])!.Readiness.WhyNotReady());
            var client = await cluster.Connect(nodes[1]);
            await client.Expect(AskMaster, $"*[$n{nodes[1]} $6380]");
            await world.Delay(StartupCheck.MaxWaitForAll);
            await client.Expect(AskMaster, "*[$again $6380]");
        },
        settings: "kv-store.cluster.membership = automatic");

    [Fact]
    [Trait("Run", "Release")]
    public void A_watch_leaves_a_node_that_is_cut_off() => Run(async (world, cluster) =>
    {
        var client = new Application(world, cluster.Nodes, world.AddMachine("application")).Client;
        await using var watch = client.Bucket<string>().WatchPrefixAsync("k").GetAsyncEnumerator();
        await watch.MoveNextAsync();
        for (var node = 0; node < 3; node++)
        {
            var seen = Until($"Changed k{node}");
            cluster.Nodes.Split([node]);
            await world.Delay(12 * Second);
            await (await cluster.Connect((node + 1) % 3)).Expect($"SET k{node} v", "+OK");
            await seen;
            cluster.Nodes.HealAll();
            await cluster.Nodes.Connected();
        }

        async Task Until(string change)
        {
            while ($"{watch.Current}" != change) await watch.MoveNextAsync();
        }
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("manual")]
    [InlineData("automatic")]
    public void All_keys_are_available_if_each_node_stops_the_moment_that_the_last_is_ready(string membership) => Run(
        nodes: 3,
        async (world, cluster) =>
        {
            for (var round = 1; round <= 6; round++)
            {
                var node = round % 3;
                if (round <= 3) await cluster.Nodes.Stop(node);
                else cluster.Nodes.Crash(node, CrashKind.Reset);
                // A command that is forwarded before the reset arrives has an unknown outcome.
                await world.Delay(Second / 20);
                foreach (var bucket in (string[])[RedisCluster.Default, RedisCluster.Strong])
                {
                    var client = await cluster.Connect((round - 1) % 3, bucket);
                    client.Send(Enumerable.Range(0, 20).Select(key => $"INCR k{key}"));
                    Assert.All(await client.Receive(20), reply => Assert.Equal($":{round}", $"{reply}"));
                    client.Close();
                }
                await cluster.Nodes.Start(node);
                while (cluster.Nodes.Node(node)!.Readiness.WhyNotReady() is not null) await world.Delay(Second / 1000);
            }
        },
        settings: $"kv-store.cluster.membership = {membership}");

    /// <summary>Returns the nodes in the order of their ids.</summary>
    private static async Task<int[]> Begin(RedisCluster cluster)
    {
        int[] nodes = [.. Enumerable.Range(0, cluster.Nodes.Count).OrderBy(node => cluster.Nodes.Node(node)!.Settings.Id)];
        foreach (var node in nodes) cluster.Nodes.Listener(node)!.StartFailover($"n{node}:6380");
        await cluster.World.Delay(3 * Second);
        return nodes;
    }

    private static async Task<RedisConnection> Waiting(RedisCluster cluster, int node, string command)
    {
        var connection = await cluster.Connect(node);
        connection.Send(command);
        return connection;
    }
}
