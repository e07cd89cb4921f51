using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Scenarios;

/// <summary>A fault that leaves a node's process alive and its connections open.</summary>
/// <param name="Name">A short description.</param>
/// <param name="Inflict">Injects the fault into a node for the given time, and then heals it.</param>
internal sealed record Sickness(string Name, Func<World, SimulatedCluster, int, TimeSpan, Task> Inflict)
{
    public static IReadOnlyList<Sickness> All { get; } =
    [
        new("frozen", (world, cluster, node, time) => Stall(world, cluster, node, time, time, TimeSpan.Zero)),
        Network("cut off", (_, cluster, node) => cluster.Isolate(node)),
        Network("cannot send", (world, cluster, node) => world.Network.CutOneWay(cluster.Machine(node), world.Machines)),
        Network("cannot receive", (world, cluster, node) =>
        {
            foreach (var other in world.Machines) world.Network.CutOneWay(other, [cluster.Machine(node)]);
        }),
        Network("one link lost", (world, cluster, node) =>
            world.Network.Partition([cluster.Machine(node)], [cluster.Machine((node + 1) % cluster.Count)])),
        Rhythm(stoppedMs: 900, runningMs: 100),
        Rhythm(stoppedMs: 300, runningMs: 300),
        Rhythm(stoppedMs: 100, runningMs: 100),
        Rhythm(stoppedMs: 1000, runningMs: 2000),
        Switched("loses packets", (cluster, node, isOn, _) => cluster.Machine(node).PacketLoss = isOn ? 0.2 : 0),
        Switched("slow syncs", (cluster, node, isOn, _) => cluster.Machine(node).SyncDelay = Milliseconds(isOn ? 100 : 0)),
        Switched("hanging syncs", (cluster, node, isOn, time) => cluster.Machine(node).SyncDelay = isOn ? time : default),
        Switched("hanging reads", (cluster, node, isOn, time) => cluster.Machine(node).ReadDelay = isOn ? time : default),
        Switched("full disk", (cluster, node, isOn, _) => cluster.ReportFullDisk(node, isOn)),
    ];

    public static Sickness Named(string name) => All.Single(sickness => sickness.Name == name);

    /// <summary>
    /// Inflicts short, random faults on random nodes. Many end just after they were detected, so that a deposed leader resumes
    /// with requests whose deadlines have not passed.
    /// </summary>
    public static async Task Many(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 8; round++)
        {
            await world.Delay(world.Random.Between(Milliseconds(50), Milliseconds(800)));
            await All[world.Random.Next(All.Count)].Inflict(
                world, cluster, world.Random.Next(cluster.Count), world.Random.Between(Milliseconds(200), Milliseconds(1500)));
        }
    }

    private static TimeSpan Milliseconds(int count) => TimeSpan.FromMilliseconds(count);

    private static Sickness Rhythm(int stoppedMs, int runningMs) => new(
        $"stalls {stoppedMs}/{runningMs}",
        (world, cluster, node, time) => Stall(world, cluster, node, time, Milliseconds(stoppedMs), Milliseconds(runningMs)));

    private static Sickness Network(string name, Action<World, SimulatedCluster, int> cut) => new(
        name, async (world, cluster, node, time) =>
        {
            cut(world, cluster, node);
            await world.Delay(time);
            cluster.HealAll();
        });

    private static Sickness Switched(string name, Action<SimulatedCluster, int, bool, TimeSpan> set) => new(
        name, async (world, cluster, node, time) =>
        {
            set(cluster, node, true, time);
            await world.Delay(time);
            set(cluster, node, false, time);
        });

    private static async Task Stall(
        World world, SimulatedCluster cluster, int node, TimeSpan time, TimeSpan stopped, TimeSpan running)
    {
        for (var end = world.Now + time; world.Now < end; await world.Delay(running))
        {
            cluster.Machine(node).Pause();
            await world.Delay(stopped);
            cluster.Machine(node).Resume();
        }
    }
}
