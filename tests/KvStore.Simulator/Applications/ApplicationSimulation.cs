using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Applications;

/// <summary>Runs clusters that accept the connections of .NET applications.</summary>
internal static class ApplicationSimulation
{
    public static SimulationResult Run(Scenario scenario, SimulationOptions options)
    {
        // Without direct connections the client needs Akka.Remote, which does not run in a simulation.
        using var world = new World(options with { NoDirectConnectionsProbability = 0 });
        var violations = new List<string>();
        var operations = 0;
        Run(world, scenario.Nodes, async cluster =>
        {
            var fleet = new ApplicationFleet(world, cluster);
            violations = [.. await fleet.Run(() => scenario.Faults(world, cluster)), .. await LogCheck.Check(world, cluster)];
            operations = fleet.Operations;
        });
        return new SimulationResult(world.Options, new History(), violations, world.Now, world.Steps, world.TraceHash)
        {
            Operations = operations,
        };
    }

    /// <summary>Runs a script on a new cluster with the default quorums and a strong bucket.</summary>
    public static void Run(World world, int nodes, Func<SimulatedCluster, Task> script)
    {
        var strong = new BucketChange.Create(RegisterClients.Bucket, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false));
        Invariant.Check(
            BucketCatalogue.New(Quorum.OfMajorities(3, sloppy: true)).Apply(strong, RingEpoch.First, 3, out var buckets) is null);
        var cluster = new SimulatedCluster(world, nodes, buckets: buckets)
        {
            OnProcessStarted = process => SimulatedSockets.Install(world, process),
        };
        world.Run(() => ClusterSimulation.Bounded(world, cluster, TimeSpan.FromMinutes(10), isSound: true, async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            await script(cluster);
        }));
    }
}
