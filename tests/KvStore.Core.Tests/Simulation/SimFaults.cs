using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Simulation;

/// <summary>Schedules the faults of the first phase at random times.</summary>
internal static class SimFaults
{
    public static void Schedule(SimWorld world, TimeSpan phase)
    {
        var random = world.Random;
        var options = world.Options;
        void Strew(int times, Action action)
        {
            for (var i = 0; i < times; i++)
                world.After(phase * random.NextDouble(), action);
        }

        if (options.Crashes)
            Strew(random.Next(1, 6), () => Crash(world, Pick(world)));
        if (options.Partitions)
            Strew(random.Next(1, 4), () => Cut(world));
        if (options.Moves)
            Strew(options.Grows ? 12 : random.Next(1, 4), world.Ring.BeginMove);
        if (options.Damage)
            Strew(2, () => Damage(world));
        if (options.Wipes)
            Strew(2, () => Wipe(world));
        Strew(20, () => Pick(world).Exchange());
        Strew(20, () => Pick(world).Reap());
        Strew(40, () => Pick(world).DeliverHints());
        if (!options.ReapsOften)
            return;
        Strew(60 * options.Nodes, () => Pick(world).Reap());
        Strew(20 * options.Nodes, () => Pick(world).DeliverHints());
    }

    /// <summary>Faults at random times rarely meet a write in flight, so some follow a proposal by milliseconds.</summary>
    public static void OnProposal(SimWorld world, SimNode leader)
    {
        if (world.Random.NextDouble() < world.Options.Failovers)
            world.After(world.Milliseconds(0, 60), () => Disturb(world, world.Random.Next(4) == 0 ? PickPrimary(world) : leader));
    }

    private static void Disturb(SimWorld world, SimNode node)
    {
        if (world.Healed)
            return;
        var duration = world.Milliseconds(200, 3_000);
        switch (world.Random.Next(5))
        {
            case 0 when world.Options.Crashes:
                Crash(world, node, maxDowntime: 1_000);
                break;
            case 1 when world.Options.Partitions:
                world.Cut([node.Id], oneWay: world.Random.Next(2) == 0);
                world.After(duration, world.Uncut);
                break;
            case 2:
                node.StalledUntil = world.Now + duration;
                world.NoticeFaults();
                world.After(duration, world.NoticeFaults);
                break;
            default:
                var isSlow = world.Random.Next(2) == 0;
                foreach (var observer in world.Nodes.Where(observer => observer.IsUp && world.Random.Next(5) > 0))
                    observer.Health.Suspect(node.Id, isSlow, duration);
                break;
        }
    }

    private static SimNode Pick(SimWorld world) => world.Nodes[world.Random.Next(world.Nodes.Length)];

    private static void Crash(SimWorld world, SimNode node, int maxDowntime = 15_000)
    {
        if (!node.IsUp || world.Healed)
            return;
        node.Stop(clean: world.Random.Next(4) == 0);
        world.After(world.Milliseconds(100, maxDowntime), () =>
        {
            if (!node.IsUp)
                node.Start(isNew: false);
        });
    }

    private static void Cut(SimWorld world)
    {
        if (world.Healed)
            return;
        var side = world.Ring.Members.Where(_ => world.Random.Next(2) == 0).ToArray();
        world.Cut(world.Random.Next(2) == 0 ? [Pick(world).Id] : side, oneWay: world.Random.Next(3) == 0);
        world.After(world.Milliseconds(1_000, 20_000), world.Uncut);
    }

    /// <summary>Corrupts one primary's copy of a key.</summary>
    private static void Damage(SimWorld world)
    {
        var victim = PickPrimary(world);
        var key = world.Keys.ElementAt(world.Random.Next(world.Options.Keys));
        if (MayLose(world, victim, [key]) && !victim.Disk.Durable(key).IsEmpty)
            victim.Disk.Damaged.Add(key);
    }

    private static void Wipe(SimWorld world)
    {
        var victim = PickPrimary(world);
        if (MayLose(world, victim, world.Keys))
            victim.Wipe();
    }

    private static SimNode PickPrimary(SimWorld world) =>
        world.Node(world.Ring.List.Primaries[world.Random.Next(world.Ring.List.Primaries.Length)]);

    /// <summary>
    /// Protects the last good copy: another primary must have at least the same durable state for each key, all primaries must be
    /// up and complete, and nothing may be moving.
    /// </summary>
    private static bool MayLose(SimWorld world, SimNode victim, IEnumerable<BucketKey> keys)
    {
        var primaries = world.Ring.List.Primaries.Select(world.Node).ToArray();
        return !world.Ring.IsMoving && !world.Healed && victim.Disk.IsSynced
            && primaries.All(node => node.IsUp && node.Replica!.Meta.IsWhole && node.Disk.Damaged.Count == 0)
            && keys.All(
                key => primaries.Any(node => node != victim && node.Disk.Durable(key).Dominates(victim.Disk.Durable(key))));
    }
}
