using KvStore.Simulator.Expectations;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Users;

/// <summary>Injects restarts, kills and network partitions, one at a time, and records them for the checker.</summary>
internal sealed class UserFaults(World world, SimulatedCluster cluster, UserWorkload users)
{
    private const int Rounds = 5;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>The next fault usually begins while the hints of the last are still being delivered.</summary>
    public async Task Inject()
    {
        for (var round = 0; round < Rounds; round++)
        {
            await world.Delay(world.Random.Between(Second, 5 * Second));
            var node = world.Random.Next(cluster.Count);
            var duration = world.Delay(world.Random.Between(Second, 8 * Second));
            await (world.Random.Next(4) switch
            {
                0 => Restart(node, () => duration),
                1 => Kill(node, world.Random.Chance(0.5) ? CrashKind.Reset : CrashKind.Silent, () => duration),
                _ => Split(DrawSide(node), () => duration),
            });
            if (world.Random.Chance(0.3)) await users.Heal();
        }
        await world.Delay(5 * Second);
    }

    public async Task Restart(int node, Func<Task> meanwhile)
    {
        var fault = users.Faults.Down(world.Now, node);
        await cluster.Stop(node);
        await meanwhile();
        await Start(node, fault);
    }

    public async Task Kill(int node, CrashKind kind, Func<Task> meanwhile)
    {
        var fault = users.Faults.Down(world.Now, node);
        cluster.Crash(node, kind);
        await meanwhile();
        await Start(node, fault);
    }

    public async Task Split(int[] side, Func<Task> meanwhile)
    {
        var fault = users.Faults.Split(world.Now, side);
        cluster.Split(side);
        await meanwhile();
        cluster.HealAll();
        fault.Ended = world.Now;
        await users.Reconnect();
    }

    /// <summary>With five nodes, both sides usually have enough nodes to acknowledge writes.</summary>
    private int[] DrawSide(int node) => cluster.Count > 3 && world.Random.Chance(0.8)
        ? [node, (node + 1 + world.Random.Next(cluster.Count - 1)) % cluster.Count]
        : [node];

    private async Task Start(int node, InjectedFault fault)
    {
        // A network that delays or drops new connections cuts a starting node off from some of the others.
        var mayConnectLate = world.Options.OvertakeProbability > 0 || world.Options.HalfOpenProbability > 0;
        var late = mayConnectLate ? users.Faults.Disturb(world.Now, [node]) : null;
        await cluster.Start(node);
        fault.Ended = world.Now;
        late?.Ended = world.Now;
        await users.Reconnect();
    }
}
