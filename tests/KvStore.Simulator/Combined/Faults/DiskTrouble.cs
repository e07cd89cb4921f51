using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node;
using KvStore.Node.AntiEntropy;
using KvStore.Simulator.Disks;
using KvStore.Storage;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>Damages and fills disks. Other faults can stop the node meanwhile, so it may have to start in that state.</summary>
internal sealed class DiskTrouble(Testbed testbed, Supervisor supervisor, FaultPeriods periods)
{
    private const string Data = "/data";

    private static readonly TimeSpan MaxWaitForChange = TimeSpan.FromSeconds(10);

    private readonly Ballast _ballast = new(testbed);
    private readonly HashSet<int> _full = [];

    /// <summary>Whether <see cref="Fill"/> has filled a disk, or has given up.</summary>
    public bool HasFilled { get; private set; }

    public List<string> Violations { get; } = [];

    /// <summary>Whether the current ring change may have to wait for space.</summary>
    public bool BlocksChange => _full.Any(NeedsSpace);

    private SimulatedCluster Nodes => testbed.Nodes;

    /// <summary>Flips a bit of a table, outside its <see cref="VitalBytes"/>. It lasts until the node has healed.</summary>
    public async Task Damage(int node)
    {
        await _ballast.Write(valueBytes: 400);
        await testbed.Until(() => supervisor.IsRetired(node) || CanCompact(node));
        if (supervisor.IsRetired(node)) return;
        Nodes.Node(node)!.Disk.Store.Compact();
        if (FlipBit(node) is not { } place) return;
        testbed.DamagedNodes.Add(Nodes.Node(node)!.Settings.Id);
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

    /// <summary>
    /// Leaves a disk no free space. The fault begins when a write has failed, and lasts through a ring change
    /// that needs no space on that disk.
    /// </summary>
    public async Task Fill()
    {
        await testbed.Until(() => testbed.Serving.Length > 0);
        var node = testbed.Any(testbed.Serving);
        var files = Nodes.Files(node);
        var unusable = supervisor.Recorder.Unusable(node);
        _full.Add(node);
        files.CapacityBytes -= files.FreeBytes(Data);
        for (var writes = 0; writes < 4 && !IsFull(node); writes++) await _ballast.Write(valueBytes: 800);
        HasFilled = true;
        if (IsFull(node))
        {
            using var period = periods.BeginFault(FaultKind.FullDisk, $"n{node + 1}");
            var duration = Task.WhenAll(testbed.Wait(2, 8), UntilRingChanged());
            await Task.WhenAll(duration, CheckReserve(node, duration));
        }
        Nodes.Files(node).CapacityBytes = long.MaxValue;
        await testbed.Until(() => !IsFull(node));
        _full.Remove(node);
        supervisor.Recorder.End(unusable, after: TimeSpan.FromSeconds(1));
    }

    private async Task UntilRingChanged()
    {
        if (!testbed.Mix.ChangesRingOnFullDisk) return;
        var deadline = testbed.World.Now + MaxWaitForChange;
        await testbed.Until(() => supervisor.Ring.IsChanging || testbed.World.Now > deadline);
        await testbed.Until(() => !supervisor.Ring.IsChanging || BlocksChange);
    }

    /// <summary>Checks that no path stores the values that the node misses, as long as its process finds the disk full.</summary>
    private async Task CheckReserve(int node, Task duration)
    {
        var process = Nodes.Node(node)!;
        await testbed.Until(() => process.Disk.IsFull || !IsStillFull() || duration.IsCompleted);
        if (!IsStillFull() || duration.IsCompleted) return;
        var missed = await _ballast.WriteNew();
        if (!IsStillFull()) return;
        Nodes.System(node).ActorSelection("/user/kv/anti-entropy").Tell(AntiEntropyActor.Repair.Instance, ActorRefs.Nobody);
        await testbed.Until(() => !IsStillFull() || duration.IsCompleted);
        if (!IsStillFull()) return;
        var stored = missed.Count(IsStored);
        if (stored > 0) Violations.Add($"n{node + 1} has spent the reserve of its full disk on {stored} values");
        var left = Nodes.Files(node).FreeBytes(Data);
        if (testbed.Mix.ChangesRingOnFullDisk && left < testbed.Mix.ReserveBytes / 4)
            Violations.Add($"n{node + 1} has only {left} bytes of its reserve left");

        bool IsStillFull() => Nodes.Node(node) == process && IsFull(node);

        bool IsStored(BucketKey key)
        {
            try
            {
                return process.Disk.Store.Contains(DataKeys.State(process.Ring.PartitionOf(key), key));
            }
            catch (CorruptionException)
            {
                // No table is damaged while the disk is full, so the lookup has already passed all that could hold the key.
                return false;
            }
        }
    }

    /// <summary>
    /// A receiver needs space for its partitions, and an incomplete source for its repair. A leaving member may have hints for
    /// the node, and a log that has lost a member needs the node's copy.
    /// </summary>
    private bool NeedsSpace(int node)
    {
        if (!testbed.Mix.ChangesRingOnFullDisk) return true;
        if (Nodes.Ring(node) is null || !IsHealed(node) || Nodes.Node(node)!.IncompletePartitions > 0) return true;
        var ring = supervisor.Ring;
        var id = Nodes.Node(node)!.Settings.Id;
        if (ring.Members.Any(member => member.Id != id && !member.Stays)) return true;
        var moves = ring.Partitions.Select(partition => PartitionMove.Of(ring, partition)).OfType<PartitionMove>();
        return moves.Any(move => move.Fills.Any(fill => fill.Receiver == id));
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
