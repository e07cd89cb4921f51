using KvStore.Core.Identity;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Users;

/// <summary>Runs <see cref="UserWorkload"/> on the default bucket, during seeded faults or a script.</summary>
internal static class UserSimulation
{
    /// <summary>A low rate stands for a large backlog: a node that returns serves for seconds before it has its hints.</summary>
    public const string SlowHints = "kv-store.hints { min-rate = 2 KiB, start-rate = 2 KiB, max-rate = 2 KiB }\n";

    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(15);

    public static IReadOnlyList<Scenario> Scenarios { get; } = [With("users", nodes: 3), With("users-five", nodes: 5)];

    public static SimulationResult Run(Scenario scenario, SimulationOptions options) =>
        Run(options, Enumerable.Repeat("", scenario.Nodes), SlowHints, (world, cluster, users) =>
        {
            var faults = new UserFaults(world, cluster, users).Inject();
            return Task.WhenAll(faults, users.Run(faults));
        });

    /// <summary>Runs a script on a new cluster with one node for each of the racks, repairs it, and checks the replies.</summary>
    public static SimulationResult Run(
        SimulationOptions options, IEnumerable<string> racks, string settings,
        Func<World, SimulatedCluster, UserWorkload, Task> script)
    {
        // Without direct connections the .NET client needs Akka.Remote, which does not run in a simulation.
        using var world = new World(options with { NoDirectConnectionsProbability = 0 });
        var cluster = new SimulatedCluster(world, racks, settings)
        {
            OnProcessStarted = process => SimulatedSockets.Install(world, process),
        };
        var violations = new List<string>();
        var operations = 0;
        world.Run(() => ClusterSimulation.Bounded(world, cluster, Longest, isSound: true, async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            var users = new UserWorkload(world, cluster, BucketName.Default);
            await script(world, cluster, users);
            await users.Heal();
            violations.AddRange(await Convergence.Check(world, cluster, keys: []));
            violations.AddRange(await users.Check());
            operations = users.Operations;
        }));
        return new SimulationResult(world.Options, new History(), violations, world.Now, world.Steps, world.TraceHash)
        {
            Operations = operations,
        };
    }

    private static Scenario With(string name, int nodes) => new(
        name, $"clients write and delete at every port while {nodes} nodes restart, are killed and are partitioned", nodes,
        (_, _) => Task.CompletedTask)
    {
        HasUsers = true,
    };
}
