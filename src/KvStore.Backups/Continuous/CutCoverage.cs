using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Decides whether the disks of one cut have every acknowledged write. The catalog asks it about the states that it has recorded,
/// and a restore about the disks that it has rebuilt, so that both reach the same verdict. Pure.
/// </summary>
internal static class CutCoverage
{
    /// <param name="ring">The newest ring on the disks.</param>
    /// <param name="disks">The state of each node that the cut has.</param>
    public static BackupCoverage Of(Ring ring, IReadOnlyDictionary<NodeId, DiskState> disks)
    {
        return BackupCoverage.Of(ring, disks.Select(disk => (disk.Key, Counted(disk.Value))));

        // A log that was still copying its rows may have acknowledged batches that no complete copy here has.
        IReadOnlyList<int> Counted(DiskState disk) =>
            [.. disk.Whole.Members().Where(partition => !disk.Copying.Contains(partition) || HasEveryBatch(partition))];

        bool HasEveryBatch(int partition)
        {
            var list = ring.PreferenceList(new PartitionId(partition), ring.Replicas);
            var complete = CompleteAmong(list.Primaries, partition);
            if (2 * complete > list.Primaries.Length) return true;

            // Most of the new primaries may be copying. The old ones have the earlier batches, and the leader has the later ones.
            var hasEarlierBatches = 2 * CompleteAmong(list.OldPrimaries, partition) > list.OldPrimaries.Length;
            return hasEarlierBatches && complete > 0 && list.AllPrimaries.All(disks.ContainsKey);
        }

        int CompleteAmong(IEnumerable<NodeId> nodes, int partition) => nodes.Count(node =>
            disks.TryGetValue(node, out var disk) && disk.Whole.Contains(partition) && !disk.Copying.Contains(partition));
    }
}
