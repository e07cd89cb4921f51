using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;

namespace KvStore.Node.Sweeping;

/// <summary>The result of scanning a bounded range of a partition's registers for those that are due.</summary>
/// <param name="Due">The due keys, each with its acceptors and the ballot that this node has promised.</param>
/// <param name="Earliest">The earliest due time in the range, which may be in the past.</param>
/// <param name="Next">The first record of the next page; null after the last.</param>
internal sealed record SweepPage(
    IReadOnlyList<(BucketKey Key, PreferenceList List, Ballot Promised)> Due, long Earliest, byte[]? Next)
{
    private const int MaxDue = 128;
    private const int MaxRead = 2048;
    private const int MaxBytes = 1 << 20;

    /// <summary>Whether the page has the maximum number of keys that are swept at a time.</summary>
    public bool IsFull => Due.Count == MaxDue;

    /// <summary>
    /// Reads a page, blocking on the disk. A damaged record is skipped; its acceptor reports it when the key is accessed.
    /// </summary>
    /// <exception cref="StorageException">The registers cannot be read.</exception>
    public static SweepPage Read(LsmStore store, Ring ring, NodeId self, PartitionId partition, byte[]? from, long wall)
    {
        var (due, earliest) = (new List<(BucketKey, PreferenceList, Ballot)>(), RegisterSweep.Never);
        using var records = store.NewIterator(new IterateOptions { Prefix = DataKeys.Registers(partition), FillCache = false });
        if (from is null) records.SeekToFirst();
        else records.Seek(from);
        for (var (read, bytes) = (0, 0); records.Valid && due.Count < MaxDue && read < MaxRead && bytes < MaxBytes;
            records.Next())
        {
            (read, bytes) = (read + 1, bytes + records.Value.Length);
            if (!DataKeys.TryReadRegister(records.Key, out var key)
                || ring.Buckets.Find(key.Bucket) is not { IsStrong: true } bucket)
                continue;
            var list = ring.PreferenceList(partition, bucket.Quorum.N);
            if (!list.IsPrimary(self)
                || RegisterRecords.StateOf(records.Value.ToArray())?.Since(bucket.CreatedAt) is not { } state)
                continue;
            var dueAt = RegisterSweep.DueAt(state.Value);
            earliest = Math.Min(earliest, dueAt);
            if (dueAt <= wall) due.Add((key, list, state.Promised));
        }
        return new SweepPage(due, earliest, records.Valid ? records.Key.ToArray() : null);
    }
}
