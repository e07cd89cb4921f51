using KvStore.Core.Placement;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Scenarios;

/// <summary>
/// Scenarios in which clients use objects of every type, under the faults of the other scenarios and some additional ones.
/// </summary>
internal static class ObjectScenarios
{
    /// <summary>The name that selects all object scenarios, and the prefix of their names.</summary>
    public const string Name = "objects";

    private static readonly string[] Shared =
    [
        "lines", "outage", "loss", "emptied", "restart", "grow", "strong-change", "pause", "split", "split-strict", "away",
        "deletes",
    ];

    private static readonly Scenario[] Own =
    [
        new("clocks", "clocks jump while nodes are unreachable", 5, (world, cluster) =>
            Task.WhenAll(Jumps(world, cluster), Faults("away", world, cluster)))
        {
            IsSloppy = true,
        },
        new("damage", "one node's pages are damaged during network partitions", 3,
            (world, cluster) => Task.WhenAll(Damages(world, cluster), Faults("partition", world, cluster))),
        new("fetch", "a restarted node crashes again while it catches up", 3, Relapses),
        new("flush", "the bucket is emptied while a node is down or catching up", 3, Flushes),
        new("upgrade", "the nodes are upgraded to the next release, one at a time", 3, Upgrades)
        {
            Level = ClusterVersion.Lowest,
        },
    ];

    public static IReadOnlyList<Scenario> All { get; } =
    [
        .. Scenario.All.Where(scenario => Shared.Contains(scenario.Name)).Concat(Own)
            .Select(scenario => scenario with { Name = $"{Name}-{scenario.Name}", HasObjects = true }),
    ];

    private static Task Faults(string name, World world, SimulatedCluster cluster) =>
        Scenario.Named(name)!.Faults(world, cluster);

    private static Task Within(World world, double seconds) =>
        world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(seconds)));

    private static async Task Jumps(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 8; round++)
        {
            await Within(world, 4);
            cluster.Machine(world.Random.Next(cluster.Count)).ClockOffset = world.Random.Between(
                TimeSpan.FromSeconds(-20), TimeSpan.FromSeconds(20));
        }
    }

    private static async Task Damages(World world, SimulatedCluster cluster)
    {
        var victim = cluster.Node(world.Random.Next(cluster.Count))!;
        cluster.Damaged = victim.Settings.Id;
        for (var round = 0; round < 6; round++)
        {
            await Within(world, 6);
            if (StoredObjects.PagesOf(victim) is [_, ..] pages)
                victim.Disk.Store.Put(pages[world.Random.Next(pages.Length)], "no page"u8);
        }
    }

    private static async Task Relapses(World world, SimulatedCluster cluster)
    {
        var victim = world.Random.Next(cluster.Count);
        for (var round = 0; round < 5; round++)
        {
            cluster.Crash(victim, CrashKind.Reset);
            await Within(world, 8);
            await cluster.Start(victim);
            var pages = StoredObjects.PagesOf(cluster.Node(victim)!).Length;
            for (var look = 0; look < 300 && StoredObjects.PagesOf(cluster.Node(victim)!).Length <= pages; look++)
                await Within(world, 0.01);
        }
    }

    private static async Task Flushes(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 2; round++)
        {
            await Within(world, 3);
            var victim = world.Random.Next(cluster.Count);
            cluster.Crash(victim, CrashKind.Reset);
            await Within(world, 5);
            await Task.WhenAll(
                Soon(() => cluster.Start(victim)), Soon(() => cluster.Flush((victim + 1) % cluster.Count, ObjectClients.Bucket)));
        }
        await Within(world, 5);

        async Task Soon(Func<Task> step)
        {
            await Within(world, 1);
            await step();
        }
    }

    private static async Task Upgrades(World world, SimulatedCluster cluster)
    {
        for (var node = 0; node < cluster.Count; node++)
        {
            await Within(world, 1);
            await cluster.Stop(node);
            cluster.Install(node, ClusterVersion.Highest);
            await cluster.Start(node);
        }
        while (cluster.Ring(0)!.Level < ClusterVersion.Highest) await Within(world, 0.1);
        await Faults("crash", world, cluster);
    }
}
