using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Scenarios;

/// <summary>Scenarios with automatic membership, in which nobody stages or commits a change.</summary>
internal static class MembershipScenarios
{
    /// <summary>Shorter than the default, so that a run is cheap and its faults come close to the limit.</summary>
    public static readonly TimeSpan RemoveAfter = TimeSpan.FromSeconds(20);

    public static readonly string Settings =
        $"kv-store.cluster {{ membership = automatic, remove-after = {RemoveAfter.TotalSeconds}s }}\n";

    public static IReadOnlyList<Scenario> All { get; } =
    [
        new("membership-outages", "short outages and a broken link must not make an idle cluster remove a node", 4, Outages)
        {
            IsAutomatic = true, IsIdle = true,
        },
        new("membership", "nodes join, lose their disks, die and return without an operator", 3, Losses)
        {
            IsAutomatic = true, HasStrictQuorums = true, HasStrongKeys = true,
        },
    ];

    /// <summary>With four nodes, no guard prevents a removal. Both phases last longer than <see cref="RemoveAfter"/>.</summary>
    private static async Task Outages(World world, SimulatedCluster cluster)
    {
        await new Unattended(world, cluster).UntilSafe(members: 4);
        var epoch = cluster.Ring(0)!.Epoch;
        var victim = world.Random.Next(cluster.Count);
        var other = cluster.Machine((victim + 1 + world.Random.Next(cluster.Count - 1)) % cluster.Count);
        if (world.Random.Chance(0.3)) world.Network.CutOneWay(cluster.Machine(victim), [other]);
        else world.Network.Partition([cluster.Machine(victim)], [other]);
        if (world.Random.Chance(0.5)) world.Network.BreakConnections(cluster.Machine(victim), other);
        await world.Delay(2 * RemoveAfter);
        cluster.HealAll();
        for (var round = 0; round < 3; round++)
        {
            await Task.WhenAll(cluster.Connected(), world.Delay(TimeSpan.FromSeconds(3)));
            RequireUnchanged();
            await Outage(world, cluster, victim, world.Random.Between(RemoveAfter / 4, RemoveAfter * 0.6));
        }
        await world.Delay(TimeSpan.FromSeconds(5));
        RequireUnchanged();

        void RequireUnchanged()
        {
            if (Enumerable.Range(0, cluster.Count).Any(node => cluster.Ring(node)?.Epoch != epoch))
                throw world.Failed($"a node was removed: {cluster.Waits}");
        }
    }

    private static async Task Outage(World world, SimulatedCluster cluster, int node, TimeSpan time)
    {
        switch (world.Random.Next(5))
        {
            case 0: cluster.Machine(node).Pause(); break;
            case 1: cluster.Isolate(node); break;
            case 2: await cluster.Stop(node); break;
            default: cluster.Crash(node, DrawKind(world)); break;
        }
        await world.Delay(time);
        cluster.HealAll();
        if (cluster.Machine(node).IsUp) cluster.Machine(node).Resume();
        else await cluster.TryStart(node, init: false);
    }

    private static async Task Losses(World world, SimulatedCluster cluster)
    {
        var nodes = new Unattended(world, cluster);
        await nodes.UntilSafe(members: 3);

        var wiped = world.Random.Next(cluster.Count);
        nodes.Wipe(wiped, DrawKind(world));
        if (world.Random.Chance(0.5))
        {
            await DuringJoin(wiped);
            nodes.Wipe(wiped, DrawKind(world));
        }
        await nodes.UntilSafe(members: 3);

        var lost = nodes.Add();
        if (world.Random.Chance(0.5)) await DuringJoin(lost);
        else await nodes.UntilSafe(members: 4);
        if (world.Random.Chance(0.7)) lost = world.Random.Next(cluster.Count);
        cluster.Crash(lost, DrawKind(world));
        await nodes.UntilSafe(members: 3);

        await nodes.StartTwice(lost);
        await nodes.UntilSafe(members: 4);

        async Task DuringJoin(int node)
        {
            await nodes.Until("a join", () => cluster.Ring(node) is not null);
            await world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
        }
    }

    private static CrashKind DrawKind(World world) => world.Random.Chance(0.5) ? CrashKind.Reset : CrashKind.Silent;
}
