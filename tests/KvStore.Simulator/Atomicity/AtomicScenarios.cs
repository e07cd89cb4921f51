using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Atomicity;

/// <summary>The scenarios of <see cref="AtomicSimulation"/>. Their own faults precede the <see cref="AimedFaults"/>.</summary>
internal static class AtomicScenarios
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        Of("atomic", "transfers and moves span partitions while all nodes lose power, are sick or are cut off", 3),
        Of("atomic-join", "the same while a fourth node joins", 3) with { Faults = BeginJoin },
        Of("atomic-leave", "the same while one of four nodes leaves", 4) with { Faults = BeginLeave },
        Of("atomic-split", "the same on five nodes without sloppy quorums", 5) with { HasStrictQuorums = true },
    ];

    private static Scenario Of(string name, string description, int nodes) =>
        new(name, description, nodes, (_, _) => Task.CompletedTask) { HasAimedFaults = true };

    private static async Task BeginJoin(World world, SimulatedCluster cluster)
    {
        var joiner = cluster.Add();
        await cluster.CommitStaged(0, ring => ring.Members.Length == 4);
        while (cluster.Ring(joiner) is null) await world.Delay(TimeSpan.FromMilliseconds(20));
    }

    private static async Task BeginLeave(World world, SimulatedCluster cluster)
    {
        var leaver = 1 + world.Random.Next(3);
        var id = cluster.Node(leaver)!.Settings.Id;
        await cluster.StageLeave(via: 0, leaver);
        await cluster.CommitStaged(0, ring => ring.IsChanging || ring.Members.Length == 3);
        _ = EndProcess();

        // A power cut may start it again.
        async Task EndProcess()
        {
            for (; ; await world.Delay(TimeSpan.FromMilliseconds(100)))
                if (cluster.Machine(leaver).IsUp && cluster.Ring(0)?.Contains(id) == false)
                    cluster.Crash(leaver, CrashKind.Reset);
        }
    }
}
