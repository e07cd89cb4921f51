using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Runs a scripted test against the Redis listeners of simulated nodes, by default three.</summary>
internal static class RedisScript
{
    public static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public static void Run(Func<World, RedisCluster, Task> script, ulong seed = 1) => Run(nodes: 3, script, seed);

    public static void Run(int nodes, Func<World, RedisCluster, Task> script, ulong seed = 1, string settings = "")
    {
        using var world = new World(new SimulationOptions { Seed = seed, MaxSteps = 1_000_000 });
        var cluster = new RedisCluster(world, nodes);
        for (var i = 0; i < nodes; i++) cluster.Nodes.Set(i, settings);
        world.Run(async () =>
        {
            await cluster.Start();
            await script(world, cluster);
        });
    }

    /// <summary>Sends a command, and asserts its reply in the short form of <see cref="RedisReply"/>.</summary>
    public static async Task Expect(this RedisConnection connection, string command, string reply) =>
        Assert.Equal(reply, $"{await connection.Ask(command)}");

    public static async Task<string> Next(this RedisConnection connection) => $"{await connection.Receive()}";

    /// <summary>Returns the virtual time until a task completes.</summary>
    public static async Task<TimeSpan> Time(this World world, Task task)
    {
        var began = world.Now;
        await task;
        return world.Now - began;
    }
}
