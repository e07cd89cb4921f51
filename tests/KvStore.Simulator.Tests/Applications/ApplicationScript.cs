using KvStore.Core.Identity;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Applications;

/// <summary>The base of the specs that script three nodes and their applications, in virtual time.</summary>
public abstract class ApplicationScript
{
    protected static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private protected World World { get; private set; } = null!;

    private protected SimulatedCluster Cluster { get; private set; } = null!;

    private protected List<SimulatedMachine> Nodes => [.. Enumerable.Range(0, Cluster.Count).Select(Cluster.Machine)];

    private protected void Run(Func<Application, Task> script, int nodes = 3)
    {
        using var world = World = new World(new SimulationOptions());
        ApplicationSimulation.Run(world, nodes, cluster =>
        {
            Cluster = cluster;
            return script(NewApplication());
        });
    }

    private protected Application NewApplication() => new(World, Cluster, World.AddMachine($"a{World.Machines.Count}"));

    private protected int FirstPrimaryOf(BucketName bucket, string key)
    {
        var first = Cluster.Ring(0)!.PreferenceList(new BucketKey(bucket, Key.Of(key)), 3).Primaries[0];
        return Enumerable.Range(0, Cluster.Count).Single(node => Cluster.Node(node)?.Settings.Id == first);
    }

    /// <summary>Asserts the number of seconds from now until a task completes.</summary>
    private protected async Task<T> Takes<T>(double atLeast, double atMost, Task<T> task)
    {
        var began = World.Now;
        var result = await task;
        Assert.InRange((World.Now - began).TotalSeconds, atLeast, atMost);
        return result;
    }
}
