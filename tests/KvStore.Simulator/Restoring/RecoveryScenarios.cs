using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Restoring;

/// <summary>The scenarios of <see cref="RecoverySimulation"/>.</summary>
internal static class RecoveryScenarios
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public static IReadOnlyList<Scenario> All { get; } =
    [
        new("restore", "200 moments are restored of a cluster with kills, a join and clocks an hour off", 3, KillsAndJoin)
        {
            Cuts = 200,
        },
        new("restore-clocks", "30 moments are restored of five nodes, two of whose clocks jump an hour ahead", 5, Jumps)
        {
            Cuts = 30,
        },
    ];

    private static async Task Jumps(World world, SimulatedCluster cluster)
    {
        await world.Delay(Second);
        foreach (var node in (int[])[1, 2])
        {
            cluster.Machine(node).ClockOffset += TimeSpan.FromHours(1);
            // The stamps jump too, as they do at the node's next start.
            var marks = cluster.Node(node)!.Disk.Data.Marks;
            marks.Adopt(marks.Stamp() + (long)TimeSpan.FromHours(1).TotalMicroseconds);
        }
        await world.Delay(4 * Second);
    }

    private static async Task KillsAndJoin(World world, SimulatedCluster cluster)
    {
        var wrong = world.Random.Next(3);
        var error = TimeSpan.FromHours(world.Random.Chance(0.5) ? 1 : -1);
        await Pause();
        cluster.Machine(wrong).ClockOffset += error;
        await Pause();
        await Kill(world.Random.Next(3));
        var joiner = cluster.Add();
        cluster.Machine(joiner).ClockOffset -= error;
        await cluster.CommitStaged(0, ring => ring.Members.Length == 4);
        await Pause();
        await Kill(world.Random.Next(3));
        await cluster.Settled();
        await Kill(wrong, -error);

        Task Pause() => world.Delay(world.Random.Between(Second, 4 * Second));

        async Task Kill(int node, TimeSpan clockJump = default)
        {
            cluster.Crash(node, world.Random.Chance(0.5) ? CrashKind.Reset : CrashKind.Silent);
            await Pause();
            cluster.Machine(node).ClockOffset += clockJump;
            await cluster.Start(node);
            await Pause();
        }
    }
}
