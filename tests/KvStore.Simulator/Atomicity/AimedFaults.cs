using Akka.Actor;
using KvStore.Node.AntiEntropy;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Atomicity;

/// <summary>
/// A power cut of all nodes, a sick node and a network partition, in random order. Each begins during a burst of transactions.
/// The clients rest between bursts, so a run spends its steps where the faults are.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="cluster">The nodes.</param>
/// <param name="timeline">Receives the faults, and the reservations that have survived a power cut.</param>
/// <param name="burst">Runs the given number of operations on each client.</param>
internal sealed class AimedFaults(World world, SimulatedCluster cluster, Timeline timeline, Func<int, Task> burst)
{
    /// <summary>Roughly the time of one replicated write.</summary>
    private readonly TimeSpan _write = 2 * world.Options.MeanDelay + world.Options.TimerJitter + TimeSpan.FromMilliseconds(2);

    /// <summary>Advances all clocks so far that only reservations keep the logs from forgetting their decisions.</summary>
    public void SkipAnHour()
    {
        timeline.Note("an hour passes");
        foreach (var machine in world.Machines) machine.ClockOffset += TimeSpan.FromHours(1);
    }

    /// <summary>Starts a node's anti-entropy and reaping, which would otherwise not be due before the end of the run.</summary>
    public void CompareAndReap(int node)
    {
        foreach (var partition in BucketClient.PartitionsOf(world))
        {
            cluster.Node(node)?.AntiEntropy.Tell(new AntiEntropyActor.CompareNow(partition));
            cluster.Node(node)?.AntiEntropy.Tell(new AntiEntropyActor.ReapNow(partition));
        }
    }

    public async Task Run()
    {
        Func<int[], Task>[] faults = [CutPower, Sicken, Split];
        foreach (var fault in Shuffled(faults))
        {
            var load = burst(3);
            CompareAndReap(world.Random.Next(cluster.Count));
            await Within(8 * _write);
            while (!load.IsCompleted && !ReservationsLeft.In(cluster).Any()) await Within(4 * _write);
            await fault(Shuffled(Enumerable.Range(0, cluster.Count).Where(node => cluster.Machine(node).IsUp)));
            // The next fault may meet the recovery from this one.
            await Task.WhenAll(load, cluster.Connected());
        }
    }

    /// <summary>The last steps reach only some primaries, and one node misses the recovery.</summary>
    private async Task CutPower(int[] nodes)
    {
        if (world.Random.Chance(0.6))
        {
            timeline.Note($"n{nodes[0] + 1} cannot send to n{nodes[1] + 1}");
            world.Network.CutOneWay(cluster.Machine(nodes[0]), [cluster.Machine(nodes[1])]);
            await Within(4 * _write);
        }
        var spread = world.Random.Next(3) * _write / 2;
        foreach (var node in Shuffled(nodes))
        {
            timeline.Note($"n{node + 1} loses power");
            cluster.Crash(node, CrashKind.Silent);
            await Within(spread);
        }
        cluster.HealAll();
        if (world.Random.Chance(0.3)) SkipAnHour();
        var order = Shuffled(nodes);
        await Task.WhenAll(order.Skip(1).Select(Start));
        NoteWithRecords($"all but n{order[0] + 1} have started");
        var load = burst(1);
        await Within(TimeSpan.FromSeconds(7));
        await Start(order[0]);
        NoteWithRecords($"n{order[0] + 1} has started");
        // Anti-entropy races with the recovery of the late node's reservations.
        if (world.Random.Chance(0.5)) CompareAndReap(order[0]);
        await load;
    }

    private async Task Sicken(int[] nodes)
    {
        var sickness = Sickness.All[world.Random.Next(Sickness.All.Count)];
        timeline.Note($"n{nodes[0] + 1} is sick: {sickness.Name}");
        await sickness.Inflict(world, cluster, nodes[0], DrawDuration());
        timeline.Note($"n{nodes[0] + 1} is well");
    }

    private async Task Split(int[] nodes)
    {
        var minority = nodes[..((nodes.Length - 1) / 2)];
        timeline.Note($"{string.Join(" and ", minority.Select(node => $"n{node + 1}"))} cut off");
        cluster.Split(minority);
        await world.Delay(DrawDuration());
        // Otherwise the delayed messages arrive.
        if (world.Random.Chance(0.5)) cluster.BreakConnections();
        cluster.HealAll();
        timeline.Note("the network heals");
    }

    /// <summary>A node that has left the ring meanwhile never serves again.</summary>
    private async Task Start(int node)
    {
        await Within(TimeSpan.FromMilliseconds(500));
        await await Task.WhenAny(cluster.TryStart(node, init: false), world.Delay(TimeSpan.FromSeconds(10)));
    }

    /// <summary>Half of the faults end around a failover, and the others around the recovery of reservations.</summary>
    private TimeSpan DrawDuration() => TimeSpan.FromSeconds(
        world.Random.Chance(0.5) ? 0.2 + world.Random.NextDouble() : 2 + 3 * world.Random.NextDouble());

    private Task Within(TimeSpan most) => world.Delay(world.Random.Between(TimeSpan.Zero, most));

    private T[] Shuffled<T>(IEnumerable<T> items) => [.. items.OrderBy(_ => world.Random.NextUInt64())];

    private void NoteWithRecords(string fault)
    {
        timeline.Note(fault);
        foreach (var record in ReservationsLeft.In(cluster)) timeline.Note($"  {record}");
    }
}
