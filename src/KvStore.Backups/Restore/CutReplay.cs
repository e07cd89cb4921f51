using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Upgrade.Rings;
using KvStore.Wire;

namespace KvStore.Backups.Restore;

/// <summary>
/// Rebuilds the disks of all nodes as of one cut, and describes them like a backup of that moment.
/// <para>Invariants: (1) the ring and the coverage come from those disks, not from a base; (2) afterwards, pruning can remove
/// nothing that the result needs.</para>
/// </summary>
internal static class CutReplay
{
    private const int NodesAtOnce = 2;

    /// <exception cref="BackupException">The archive is unavailable, or a base is being pruned.</exception>
    /// <exception cref="StorageException">The scratch directory cannot be written.</exception>
    public static async Task<SavedCluster> Run(
        BackupFolder folder, ChosenCut cut, ReplayOptions options, CancellationToken cancelled)
    {
        List<BackupLease> leases = [];
        try
        {
            foreach (var name in cut.Plan.Nodes.Select(node => node.Backup).Distinct())
                leases.Add(BackupLease.Take(folder, name));
            var nodes = cut.Plan.Nodes.Select((node, i) => new NodeReplay(folder, node, $"{options.Directory}/{i}", options))
                .ToList();
            await Replay(nodes, cut.Stamp, options, cancelled);
            var manifest = cut.Stamp == 0 ? cut.Plan.Manifest : Describe(cut, nodes);
            return new SavedCluster(manifest, copy => nodes.First(node => node.Copy == copy).Open())
            {
                At = cut.At,
                IsSingleThreaded = options.IsSingleThreaded,
                Leases = leases,
            };
        }
        catch
        {
            leases.ForEach(lease => lease.Dispose());
            throw;
        }
    }

    private static async Task Replay(List<NodeReplay> nodes, long stamp, ReplayOptions options, CancellationToken cancelled)
    {
        var read = 0L;
        var total = nodes.Sum(node => node.Bytes);
        if (options.IsSingleThreaded)
        {
            foreach (var node in nodes) await node.Run(stamp, OnRead, cancelled);
        }
        else
        {
            var limits = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancelled };
#pragma warning disable RS0030 // A simulation replays one node at a time.
            await Parallel.ForEachAsync(nodes, limits, async (node, stopped) => await node.Run(stamp, OnRead, stopped));
#pragma warning restore RS0030
        }

        void OnRead(long bytes)
        {
            lock (nodes) options.Progress?.Invoke(read += bytes, total);
        }
    }

    private static BackupManifest Describe(ChosenCut cut, List<NodeReplay> nodes)
    {
        var backup = cut.Plan.Manifest;
        var disks = nodes.Select(node => Inspect(node, backup.Ring.Partitions)).ToList();
        var ring = disks.Select(disk => disk.Ring).OfType<Ring>().MaxBy(one => one.Epoch) ?? backup.Ring;
        disks.RemoveAll(disk => !ring.Contains(disk.Copy.Node));
        var coverage = CutCoverage.Of(ring, disks.ToDictionary(disk => disk.Copy.Node, StateOf));
        return backup with
        {
            Name = cut.At is { } time ? ExactTime.Text(time) : backup.Name,
            BegunAt = cut.At ?? backup.BegunAt,
            Ring = ring,
            Copies = [.. disks.Select(disk => disk.Copy)],
            Doubts = [.. coverage.Gaps, .. coverage.Doubts],
        };

        DiskState StateOf(Disk disk) => new(
            cut.Stamp, disk.Ring?.Epoch ?? RingEpoch.None, PartitionSet.Of(disk.Whole.Keys),
            PartitionSet.Of(disk.Whole.Keys.Where(partition => IsCopyingAhead(partition, disk.Whole[partition]))));

        // Unlike the catalog, the disks have the logs' positions. These can only make more logs count.
        bool IsCopyingAhead(int partition, LogState? log) => log is { IsComplete: false } && !disks.Exists(other =>
            other.Whole.GetValueOrDefault(partition) is { IsComplete: true } best && best.Applied.Slot >= log.Applied.Slot);
    }

    private static Disk Inspect(NodeReplay node, IEnumerable<PartitionId> partitions)
    {
        var disk = new Disk(node.Copy);
        SkipDamage(() =>
        {
            using var store = node.Open();
            SkipDamage(() => disk.Ring = StoredRings.NewestIn(store));
            foreach (var partition in partitions) SkipDamage(() => disk.Read(store, partition));
        });
        return disk;
    }

    private static void SkipDamage(Action read)
    {
        try
        {
            read();
        }
        catch (Exception problem) when (problem is StorageException or RowsUnavailableException)
        {
            // It does not count toward the coverage, and the survey reports it.
        }
        catch (WireFormatException)
        {
            throw new BackupException("A newer release wrote the ring of that time. Nothing was changed. Use its kv.");
        }
    }

    private sealed class Disk(NodeCopy copy)
    {
        public NodeCopy Copy => copy;

        public Ring? Ring { get; set; }

        /// <summary>The partitions of which the node is a complete primary, with the states of their logs.</summary>
        public Dictionary<int, LogState?> Whole { get; } = [];

        public void Read(LsmStore store, PartitionId partition)
        {
            if (NodeLog.IsWhole(store, partition))
                Whole[partition.Value] = new StoredLog(store, new LogKeys(partition)).ReadState();
        }
    }
}
