using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Storage.Iterators;

namespace KvStore.Node.Sweeping;

/// <summary>A bounded piece of a partition's registers, read for those that are due.</summary>
/// <param name="Due">Each with who votes on it, and the ballot that it has promised here.</param>
/// <param name="Earliest">When the first register of the piece is, or was, due.</param>
/// <param name="Next">The record with which the next piece begins; null after the last.</param>
internal sealed record SweepPage(IReadOnlyList<(BucketKey Key, PreferenceList List, Ballot Promised)> Due, long Earliest, byte[]? Next)
{
    private const int MaxDue = 128;
    private const int MaxRead = 2048;
    private const int MaxBytes = 1 << 20;

    /// <summary>Whether it ended because it has as many due keys as are swept at a time.</summary>
    public bool IsFull => Due.Count == MaxDue;

    /// <summary>Waits for the disk. A record that is damaged stays: its acceptor says so when it is asked.</summary>
    /// <exception cref="StorageException">The disk does not give them.</exception>
    public static SweepPage Read(LsmStore store, Ring ring, NodeId self, PartitionId partition, byte[]? from, long wall)
    {
        var (due, earliest) = (new List<(BucketKey, PreferenceList, Ballot)>(), RegisterSweep.Never);
        using var records = store.NewIterator(new IterateOptions { Prefix = DataKeys.Registers(partition), FillCache = false });
        if (from is null) records.SeekToFirst();
        else records.Seek(from);
        for (var (read, bytes) = (0, 0); records.Valid && due.Count < MaxDue && read < MaxRead && bytes < MaxBytes; records.Next())
        {
            (read, bytes) = (read + 1, bytes + records.Value.Length);
            if (!DataKeys.TryReadRegister(records.Key, out var key) || ring.Buckets.Find(key.Bucket) is not { IsStrong: true } bucket) continue;
            var list = ring.PreferenceList(partition, bucket.Quorum.N);
            if (!list.IsPrimary(self) || RegisterRecords.StateOf(records.Value.ToArray())?.Since(bucket.CreatedAt) is not { } state) continue;
            var dueAt = RegisterSweep.DueAt(state.Value);
            earliest = Math.Min(earliest, dueAt);
            if (dueAt <= wall) due.Add((key, list, state.Promised));
        }
        return new SweepPage(due, earliest, records.Valid ? records.Key.ToArray() : null);
    }
}
