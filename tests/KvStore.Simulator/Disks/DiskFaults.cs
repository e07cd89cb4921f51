using KvStore.Node;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Repair;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Storage.Format;

namespace KvStore.Simulator.Disks;

/// <summary>
/// Damages the tables, commit log, manifest and CURRENT file of one node at a time. While it heals, nodes crash, pause and are
/// cut off. Each round must end with all copies intact, or with a node that has lost <see cref="VitalBytes"/> in a
/// crash before it has healed, and asks to be replaced.
/// </summary>
internal sealed class DiskFaults(World world, SimulatedCluster cluster)
{
    private const int Rounds = 2;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(25), MaxHealing = TimeSpan.FromMinutes(3);

    /// <summary>Until a later record vouches for the end of a commit log, damage there looks like a torn write.</summary>
    private static readonly TimeSpan UntilVouched = TimeSpan.FromSeconds(1);

    private readonly ColdKeys _cold = new(world, cluster);
    private readonly Dictionary<string, List<(long Begin, long End)>> _vital = [];
    private readonly List<string> _fatal = [];
    private int _victim;
    private Promises? _promises;
    private (KvNode? Node, long Healed) _checked;

    /// <summary>Describes what keeps a node from being intact, or returns null.</summary>
    public static string? Unhealed(KvNode node) =>
        node.Disk.Damage.Blocks > 0 ? $"{node.Disk.Damage.Found}"
        : node.Disk.Damage.HasLosses || node.IncompletePartitions > 0 ? $"{node.IncompletePartitions} incomplete partitions"
        : node.Disk.LogHealth.Problems is [var log, ..] ? $"the log {log}"
        : node.Repairs.Progress is { Current: not RepairProgress.Step.Idle } repair ? $"{repair}"
        : node.Disk.Store.Verify() is [var damage, ..] ? damage.Message
        : null;

    public async Task Run()
    {
        await _cold.Fill();
        for (var round = 0; round < Rounds && !cluster.NeedsReplacement; round++)
        {
            _victim = world.Random.Next(cluster.Count);
            await PrepareTables(cluster.Node(_victim)!, round);
            await Damage();
            if (world.Random.Chance(0.3)) await Restart(_victim);
            else cluster.Node(_victim)!.Repairs.Start();
            for (var fault = 0; fault < 2 && !cluster.NeedsReplacement; fault++) await Disturb();
            if (!cluster.NeedsReplacement) await Healed();
            _cold.CheckStored();
        }
    }

    /// <summary>Leaves deletes in a newer table than their values, and watermarks that cover both.</summary>
    private async Task PrepareTables(KvNode node, int round)
    {
        node.Disk.Store.Compact();
        await _cold.Delete(round);
        foreach (var partition in Enumerable.Range(0, ColdKeys.Count).Select(key => node.Ring.PartitionOf(ColdKeys.KeyOf(key))))
            node.AntiEntropy.Tell(new AntiEntropyActor.CompareNow(partition), null);
        await world.Delay(TimeSpan.FromSeconds(1));
        node.Disk.Store.Flush();
        _promises = new Promises(node);
    }

    private async Task Damage()
    {
        _vital.Clear();
        _fatal.Clear();
        StoreFileKind[] others = [StoreFileKind.CommitLog, StoreFileKind.Manifest, StoreFileKind.Current];
        if (world.Random.Chance(0.3))
        {
            var kind = others[world.Random.Next(others.Length)];
            await Watch(0.3);
            DamageFile(kind);
            if (kind == StoreFileKind.CommitLog) await world.Delay(UntilVouched);
        }
        for (var blocks = 1 + world.Random.Next(3); blocks > 0; blocks--) DamageFile(StoreFileKind.Table);
    }

    private void DamageFile(StoreFileKind wanted)
    {
        var files = cluster.Files(_victim);
        var names = files.List("/data").Where(name => FileNames.TryParse(name, out var kind, out _) && kind == wanted)
            .Order(StringComparer.Ordinal).ToList();
        var path = $"/data/{names[world.Random.Next(names.Count)]}";
        var bytes = new byte[files.LengthOf(path)];
        using (var file = files.OpenRead(path)) file.Read(0, bytes);
        // Most of a segment is unused, and the metadata of a table is a small part at its end.
        var used = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        if (used == 0) return;
        var at = used - 1 - world.Random.Next(world.Random.Chance(0.2) ? Math.Min(used, 1000) : used);
        var end = Math.Min(used, at + (world.Random.Chance(0.8) ? 1 : 64));
        world.TraceFault(cluster.Machine(_victim).Index, $"damage of {path} from {at} to {end} of {used}");
        if (!_vital.TryGetValue(path, out var vital)) _vital.Add(path, vital = VitalBytes.Of(files, path, bytes));
        // A gap in the commit log is reported at the segment that follows it.
        if (vital.Exists(range => at < range.End && end > range.Begin))
            _fatal.Add(wanted == StoreFileKind.CommitLog ? ".log" : path);
        // Likewise for the files that a lost edit of the manifest has removed.
        if (wanted == StoreFileKind.Manifest) _fatal.AddRange([".log", "the manifest lists it"]);
        for (var bit = 8L * at; bit < 8L * end; bit++) files.FlipBit(path, bit);
    }

    private async Task Disturb()
    {
        await Watch(world.Random.Chance(0.5) ? 0.1 : 2);
        var node = world.Random.Next(cluster.Count);
        switch (world.Random.Next(3))
        {
            case 0:
                await Restart(node);
                break;
            case 1:
                cluster.Isolate(node);
                await Watch(4);
                cluster.HealAll();
                break;
            default:
                cluster.Machine(node).Pause();
                await world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
                cluster.Machine(node).Resume();
                break;
        }
    }

    private async Task Restart(int node)
    {
        cluster.Crash(node, world.Random.Chance(0.5) ? CrashKind.Reset : CrashKind.Silent);
        await Watch(1);
        try
        {
            await cluster.Start(node);
            if (node == _victim) cluster.Node(node)!.Repairs.Start();
        }
        catch (StorageException refused) when (
            node == _victim && refused.Message.Contains("kv replace", StringComparison.Ordinal))
        {
            if (!_fatal.Exists(cause => refused.Message.Contains(cause, StringComparison.Ordinal)))
                throw world.Failed($"needless replacement: {refused.Message}");
            world.TraceFault(cluster.Machine(node).Index, refused.Message);
            cluster.Crash(node, CrashKind.Reset);
            cluster.NeedsReplacement = true;
        }
    }

    private async Task Healed()
    {
        var until = world.Now + MaxHealing;
        foreach (var node in Enumerable.Range(0, cluster.Count))
        {
            while (Unhealed(cluster.Node(node)!) is { } problem)
            {
                if (world.Now > until) throw world.Failed($"not healed: node {node} has {problem}, after damage at {_victim}");
                await Watch(1);
            }
        }
        await cluster.Connected();
    }

    /// <summary>Waits for a random time, and checks the damaged node as soon as it has dropped blocks.</summary>
    private async Task Watch(double maxSeconds)
    {
        var until = world.Now + world.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(maxSeconds));
        while (world.Now < until)
        {
            await world.Delay(until - world.Now < LookEvery ? until - world.Now : LookEvery);
            if (cluster.Node(_victim) is not { Disk.Damage.Healed: var healed } node) continue;
            if (healed == 0 || _checked == (node, healed)) continue;
            _checked = (node, healed);
            if (_promises!.BrokenBy(node) is { } violation) throw world.Failed(violation);
            await _cold.CheckServed(_victim);
        }
    }
}
