using KvStore.Node;
using KvStore.Simulator.Disks;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>Damages and fills disks. Other faults can stop the node meanwhile, so it may have to start in that state.</summary>
internal sealed class DiskTrouble(Testbed testbed, Supervisor supervisor, FaultPeriods periods)
{
    private const string Data = "/data";

    private readonly Ballast _ballast = new(testbed);
    private readonly HashSet<int> _full = [];

    private SimulatedCluster Nodes => testbed.Nodes;

    /// <summary>Flips a bit of a table, outside its <see cref="VitalBytes"/>. It lasts until the node has healed.</summary>
    public async Task Damage(int node)
    {
        await _ballast.Write(valueBytes: 400);
        await testbed.Until(() => supervisor.IsRetired(node) || CanCompact(node));
        if (supervisor.IsRetired(node)) return;
        Nodes.Node(node)!.Disk.Store.Compact();
        if (FlipBit(node) is not { } place) return;
        using var period = periods.BeginFault(FaultKind.Damage, $"n{node + 1} {place}");
        var incomplete = supervisor.Recorder.Incomplete(node);
        KvNode? scrubbed = null;
        while (!supervisor.IsRetired(node) && !IsHealed(node))
        {
            // A process finds damage only by reading it.
            if (Nodes.Ring(node) is not null && Nodes.Node(node) != scrubbed)
            {
                scrubbed = Nodes.Node(node)!;
                scrubbed.Repairs.Start();
            }
            await testbed.Wait(0.5, 1);
        }
        supervisor.Recorder.End(incomplete);
    }

    /// <summary>Leaves a disk no free space. The fault begins when a write has failed.</summary>
    public async Task Fill()
    {
        await testbed.Until(() => testbed.Serving.Length > 0);
        var node = testbed.Any(testbed.Serving);
        var files = Nodes.Files(node);
        var unusable = supervisor.Recorder.Unusable(node);
        _full.Add(node);
        files.CapacityBytes -= files.FreeBytes(Data);
        for (var writes = 0; writes < 4 && !IsFull(node); writes++) await _ballast.Write(valueBytes: 800);
        if (IsFull(node))
        {
            using var period = periods.BeginFault(FaultKind.FullDisk, $"n{node + 1}");
            await testbed.Wait(2, 8);
        }
        Nodes.Files(node).CapacityBytes = long.MaxValue;
        await testbed.Until(() => !IsFull(node));
        _full.Remove(node);
        supervisor.Recorder.End(unusable, after: TimeSpan.FromSeconds(1));
    }

    private bool IsFull(int node) => Nodes.Ring(node) is not null && Nodes.Node(node)!.Disk.Store.Statistics().DiskIsFull;

    private bool CanCompact(int node) => Nodes.Ring(node) is not null && !_full.Contains(node) && !IsFull(node);

    private bool IsHealed(int node) => Nodes.Ring(node) is not null && DiskFaults.Unhealed(Nodes.Node(node)!) is null;

    /// <summary>Returns the place of the damage, or null if the whole table is vital.</summary>
    private string? FlipBit(int node)
    {
        var files = Nodes.Files(node);
        // Older tables may only be waiting for their deletion.
        var path = files.List(Data).Where(name => name.EndsWith(".sst", StringComparison.Ordinal))
            .Select(name => $"{Data}/{name}").Order(StringComparer.Ordinal).Last();
        var bytes = new byte[files.LengthOf(path)];
        using (var file = files.OpenRead(path)) file.Read(0, bytes);
        var vital = VitalBytes.Of(files, path, bytes);
        var offsets = Enumerable.Range(0, bytes.Length).Where(at => !vital.Exists(range => at >= range.Begin && at < range.End));
        if (offsets.ToList() is not [_, ..] expendable) return null;
        var offset = testbed.Any(expendable);
        files.FlipBit(path, 8L * offset);
        return $"{path} at {offset} of {bytes.Length}";
    }
}
