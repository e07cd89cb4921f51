using KvStore.Simulator.Sites;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Sites;

/// <summary>Runs a scripted test on a started <see cref="SiteCluster"/> that has a strong bucket.</summary>
internal static class SiteScript
{
    public static void Run(string layout, Func<World, SiteCluster, Task> script, ulong seed = 1, string settings = "")
    {
        using var world = new World(new SimulationOptions { Seed = seed });
        var sites = new SiteCluster(world, layout, settings);
        world.Run(() => ClusterSimulation.Bounded(world, sites.Nodes, TimeSpan.FromMinutes(15), isSound: true, async () =>
        {
            await sites.Redis.Start();
            await script(world, sites);
        }));
    }
}
