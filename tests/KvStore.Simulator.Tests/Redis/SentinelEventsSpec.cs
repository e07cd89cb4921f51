using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Who may send the events of Sentinel, and who receives them. Node i announces the address ni:6380.</summary>
public sealed class SentinelEventsSpec
{
    private const string Refusal = "only nodes may publish on the channels of Redis Sentinel";
    private const string Announce = "redis.call('PUBLISH','+switch-master','mymaster')";

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void No_command_publishes_on_a_channel_of_Sentinel(string bucket) => Run(async (world, cluster) =>
    {
        await StartDiscovery(cluster, [0, 1, 2]);
        var subscriber = await cluster.Connect(1);
        await subscriber.Ask("SUBSCRIBE +switch-master");
        await subscriber.Ask("PSUBSCRIBE *");
        var client = await cluster.Connect(0, bucket);
        string[] attempts =
        [
            "PUBLISH +switch-master mymaster", "PUBLISH +sdown mymaster", "PUBLISH +replica-reconf-done mymaster",
            $"EVAL {Announce} 0", $"EVAL {Announce} 1 a", $"EVAL {Announce} 4 a b c d",
        ];

        foreach (var attempt in attempts) Assert.Contains(Refusal, $"{await client.Ask(attempt)}", StringComparison.Ordinal);
        foreach (var attempt in attempts)
        {
            client.Send("MULTI", "SET a v", attempt, "EXEC");
            Assert.Contains(Refusal, $"{(await client.Receive(4))[^1]}", StringComparison.Ordinal);
        }

        await client.Expect("SPUBLISH +switch-master mymaster", ":0");
        await world.Delay(Second);
        await client.Expect("PUBLISH +news first", ":1");
        Assert.Equal("*[$pmessage $* $+news $first]", await subscriber.Next());
    });

    [Fact]
    public void A_node_drops_the_announcements_that_another_node_has_accepted() => Run(async (_, cluster) =>
    {
        // Without discovery, node 0 relays these channels as release 0.4.0 does.
        await StartDiscovery(cluster, [1]);
        var guarded = await cluster.Connect(1);
        var ordinary = await cluster.Connect(2);
        await guarded.Ask("SUBSCRIBE +switch-master");
        await guarded.Ask("SUBSCRIBE news");
        await ordinary.Ask("SUBSCRIBE +switch-master");
        var client = await cluster.Connect(0);

        await client.Ask("PUBLISH +switch-master mymaster");
        await client.Ask("PUBLISH news first");

        Assert.Equal("*[$message $news $first]", await guarded.Next());
        Assert.Equal("*[$message $+switch-master $mymaster]", await ordinary.Next());
    });

    [Fact]
    public void Patterns_hear_that_a_master_has_frozen_and_returned() => Run(async (world, cluster) =>
    {
        var nodes = await StartDiscovery(cluster, [0, 1, 2]);
        var first = $"n{nodes[0]} 6380";
        var second = $"n{nodes[1]} 6380";
        var lettuce = await Subscriber(cluster, nodes[2], "PSUBSCRIBE *");
        var nodeRedis = await Subscriber(cluster, nodes[2], "PSUBSCRIBE [-+]sdown");
        await nodeRedis.Ask("PSUBSCRIBE +slave");
        var application = await Subscriber(cluster, nodes[2], "GET k");
        await application.Ask("PSUBSCRIBE *");

        cluster.Nodes.Machine(nodes[0]).Pause();

        var down = nodeRedis.Next();
        Assert.InRange(await world.Time(down), TimeSpan.Zero, 6 * Second);
        Assert.Equal($"*[$pmessage $[-+]sdown $+sdown $master mymaster {first}]", await down);
        Assert.Equal($"*[$pmessage $* $+sdown $master mymaster {first}]", await lettuce.Next());
        Assert.Equal($"*[$pmessage $* $+switch-master $mymaster {first} {second}]", await lettuce.Next());

        cluster.Nodes.Machine(nodes[0]).Resume();

        Assert.Equal($"*[$pmessage $+slave $+slave $slave n{nodes[1]}:6380 {second} @ mymaster {first}]", await nodeRedis.Next());
        await (await cluster.Connect(nodes[2])).Ask("PUBLISH news first");
        Assert.Equal("*[$pmessage $* $news $first]", await application.Next());
    });

    [Fact]
    public void An_application_that_listens_to_every_channel_hears_only_what_clients_publish() => Run(async (_, cluster) =>
    {
        var nodes = await StartDiscovery(cluster, [0, 1, 2]);
        var application = await Subscriber(cluster, nodes[0], "CLIENT SETINFO LIB-NAME redis-py");
        await application.Ask("PSUBSCRIBE *");
        var monitor = await Subscriber(cluster, nodes[0], "CLIENT SETINFO LIB-NAME redis-py");
        await monitor.Ask("PSUBSCRIBE +*");
        var lettuce = await Subscriber(cluster, nodes[0], "CLIENT SETINFO LIB-NAME Lettuce(spring-data-redis)");
        await lettuce.Ask("PSUBSCRIBE *");
        var publisher = await cluster.Connect(nodes[0]);

        cluster.Nodes.Crash(nodes[2], CrashKind.Reset);

        Assert.Contains("$+sdown", await monitor.Next(), StringComparison.Ordinal);
        Assert.Contains("$+sdown", await lettuce.Next(), StringComparison.Ordinal);
        await publisher.Ask("PUBLISH __Booksleeve_MasterChanged own");
        Assert.Equal("*[$pmessage $* $__Booksleeve_MasterChanged $own]", await application.Next());
    });

    [Fact]
    public void A_lost_replica_is_announced_without_a_new_master() => Run(async (_, cluster) =>
    {
        var nodes = await StartDiscovery(cluster, [0, 1, 2]);
        var subscriber = await Subscriber(cluster, nodes[0], "PSUBSCRIBE *");

        cluster.Nodes.Crash(nodes[2], CrashKind.Reset);

        Assert.Equal(
            $"*[$pmessage $* $+sdown $slave n{nodes[2]}:6380 n{nodes[2]} 6380 @ mymaster n{nodes[0]} 6380]",
            await subscriber.Next());
    });

    [Fact]
    public void StackExchange_Redis_is_asked_repeatedly_to_check_its_servers_after_a_loss() => Run(async (world, cluster) =>
    {
        var nodes = await StartDiscovery(cluster, [0, 1, 2]);
        var subscriber = await Subscriber(cluster, nodes[1], "SUBSCRIBE __Booksleeve_MasterChanged");

        cluster.Nodes.Machine(nodes[0]).Pause();

        await subscriber.Receive();
        var requests = subscriber.Receive(6);
        Assert.InRange(await world.Time(requests), 5 * Second, 7 * Second);
        Assert.All(await requests, request => Assert.Equal("*[$message $__Booksleeve_MasterChanged $*]", $"{request}"));
    });

    /// <summary>Returns the nodes in the order of their ids.</summary>
    private static async Task<int[]> StartDiscovery(RedisCluster cluster, int[] nodes)
    {
        foreach (var node in nodes) cluster.Nodes.Listener(node)!.StartFailover($"n{node}:6380");
        await cluster.World.Delay(3 * Second);
        return [.. nodes.OrderBy(node => cluster.Nodes.Node(node)!.Settings.Id)];
    }

    /// <summary>Opens a connection that selects no bucket, because that would mark it as one for data.</summary>
    private static async Task<RedisConnection> Subscriber(RedisCluster cluster, int node, string firstCommand)
    {
        var connection = cluster.Nodes.Listener(node)!.Connect();
        await connection.Ask(firstCommand);
        return connection;
    }
}
