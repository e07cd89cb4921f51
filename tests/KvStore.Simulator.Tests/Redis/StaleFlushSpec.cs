using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>A flush removes the writes before it, even at a node that has missed the previous flush.</summary>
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
}
