using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>A flush removes the writes before it, even if a node is behind.</summary>
public sealed class StaleFlushSpec
{
    /// <summary>Both flushes propose the same ring for the same epoch.</summary>
    [Fact]
    public void A_node_does_not_take_an_earlier_flush_for_its_own()
    {
        using var world = new World(new SimulationOptions());
        var nodes = new SimulatedCluster(world, nodes: 3);
        var cluster = new RedisCluster(world, nodes);
        world.Run(() => ClusterSimulation.Bounded(world, nodes, TimeSpan.FromMinutes(1), isSound: true, async () =>
        {
            await nodes.StartAll();
            await nodes.Connected();
            var current = await cluster.Connect(node: 0);
            var stale = await cluster.Connect(node: 2);
            nodes.Isolate(2);
            await world.Delay(TimeSpan.FromSeconds(6));
            Assert.Equal("+OK", $"{await current.Ask("FLUSHDB")}");
            Assert.Equal("+OK", $"{await current.Ask("SET key value")}");

            var flush = stale.Ask("FLUSHDB");
            await world.Delay(TimeSpan.FromMilliseconds(100));
            nodes.HealAll();
            Assert.Equal("+OK", $"{await flush}");
            await nodes.Settled();
            Assert.Equal("_", $"{await current.Ask("GET key")}");
        }));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Concurrent_flushes_of_two_databases_both_succeed(int secondNode)
    {
        using var world = new World(new SimulationOptions());
        var nodes = new SimulatedCluster(world, nodes: 3);
        var cluster = new RedisCluster(world, nodes);
        world.Run(() => ClusterSimulation.Bounded(world, nodes, TimeSpan.FromMinutes(1), isSound: true, async () =>
        {
            await nodes.StartAll();
            await nodes.Connected();
            await nodes.Settled();
            var first = await cluster.Connect(node: 0);
            var second = await cluster.Connect(secondNode);
            Assert.Equal("+OK", $"{await second.Ask("SELECT 1")}");
            Assert.Equal("+OK", $"{await second.Ask("SET key value")}");

            var replies = await Task.WhenAll(first.Ask("FLUSHDB"), second.Ask("FLUSHDB"));

            Assert.All(replies, reply => Assert.Equal("+OK", $"{reply}"));
            Assert.Equal("_", $"{await second.Ask("GET key")}");
        }));
    }

    /// <summary>The first attempts wait at a frozen leader, while their repetitions are acknowledged and flushed.</summary>
    [Theory]
    [InlineData(RedisCluster.Default, "SET")]
    [InlineData(RedisCluster.Default, "RPUSH")]
    [InlineData(RedisCluster.Strong, "SET")]
    [InlineData(RedisCluster.Strong, "RPUSH")]
    public void A_delayed_attempt_does_not_bring_back_a_flushed_key(string bucket, string command)
    {
        const int Keys = 30;
        using var world = new World(new SimulationOptions());
        var nodes = new SimulatedCluster(world, nodes: 3);
        var cluster = new RedisCluster(world, nodes);
        world.Run(() => ClusterSimulation.Bounded(world, nodes, TimeSpan.FromMinutes(1), isSound: true, async () =>
        {
            await cluster.Start();
            var client = await cluster.Connect(node: 0, bucket);
            await WriteAll(client);
            nodes.Machine(2).Pause();
            await WriteAll(client);

            var flush = client.Ask("FLUSHDB");
            await world.Delay(TimeSpan.FromMilliseconds(500));
            nodes.Machine(2).Resume();
            Assert.Equal("+OK", $"{await flush}");
            await world.Delay(TimeSpan.FromSeconds(5));
            Assert.Empty((await client.Ask("KEYS *")).Texts);
        }));

        async Task WriteAll(RedisConnection client)
        {
            client.Send(Enumerable.Range(0, Keys).Select(key => $"{command} key{key} value"));
            Assert.All(await client.Receive(Keys), reply => Assert.Matches(@"^(\+OK|:[12])$", $"{reply}"));
        }
    }
}
