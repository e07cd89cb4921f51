using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage;

/// <summary>One level of the tree.</summary>
public readonly record struct LevelStatistics(int Tables, long Bytes, long Entries, long Tombstones);

/// <summary>A store's current contents, and its activity since it was opened. Sizes are in bytes.</summary>
public sealed record StoreStatistics
{
    public required IReadOnlyList<LevelStatistics> Levels { get; init; }

    /// <summary>The memory used by all memtables.</summary>
    public required long MemtableBytes { get; init; }

    public required long BlockCacheBytes { get; init; }

    public required long BlockCacheHits { get; init; }

    public required long BlockCacheMisses { get; init; }

    public required int ImmutableMemtables { get; init; }

    public required int LiveSnapshots { get; init; }

    /// <summary>
    /// The age of the oldest snapshot, or zero without one; <c>OldestSnapshotLag</c> counts the operations written since. The
    /// versions that it sees stay on disk. An age that keeps growing indicates a leaked snapshot.
    /// </summary>
    public required TimeSpan OldestSnapshotAge { get; init; }

    public required long OldestSnapshotLag { get; init; }

    /// <summary>
    /// The snapshots that the garbage collector released because they were never disposed, which is a bug in the caller.
    /// </summary>
    public required int ForgottenSnapshots { get; init; }

    /// <summary>The iterators not yet disposed. Each pins the memtables and files that existed at its creation.</summary>
    public required int OpenIterators { get; init; }

    public required int OpenTables { get; init; }

    /// <summary>The number of operations written; <c>WrittenBytes</c> counts their keys and values.</summary>
    public required long Writes { get; init; }

    public required long WrittenBytes { get; init; }

    public required long LogSyncs { get; init; }

    public required long Flushes { get; init; }

    public required long FlushedBytes { get; init; }

    public required long Compactions { get; init; }

    public required long CompactionReadBytes { get; init; }

    public required long CompactionWrittenBytes { get; init; }

    /// <summary>The tables dropped without a merge because a range tombstone covered them.</summary>
    public required long DroppedTables { get; init; }

    public required long BusyAnswers { get; init; }

    public required long DelayedWrites { get; init; }

    public required long DiskFullAnswers { get; init; }

    public required bool DiskIsFull { get; init; }

    /// <summary>The corruption that background work has found.</summary>
    public required IReadOnlyList<CorruptionException> Damage { get; init; }

    /// <summary>The bytes of tables that a full compaction in the background has yet to rewrite, or null if none runs.</summary>
    public long? CompactionRemainingBytes { get; init; }

    /// <summary>Whether the last such compaction ended early, because the disk was full or a table is corrupt.</summary>
    public bool CompactionWasAbandoned { get; init; }

    internal static StoreStatistics Of(
        StoreContext context,
        TableSet tables,
        StoreViews views,
        SequenceNumber visible,
        IReadOnlyList<CorruptionException> damage,
        bool diskIsFull)
    {
        StoreCounters counters = context.Counters;
        return new StoreStatistics
        {
            Levels = [.. tables.Levels.Select(LevelOf)],
            MemtableBytes = views.MemoryBytes,
            BlockCacheBytes = context.Blocks?.UsedBytes ?? 0,
            BlockCacheHits = context.Blocks?.Hits ?? 0,
            BlockCacheMisses = context.Blocks?.Misses ?? 0,
            ImmutableMemtables = views.ImmutableCount,
            LiveSnapshots = context.Snapshots.Count,
            OldestSnapshotAge = context.Snapshots.OldestAge,
            OldestSnapshotLag = context.Snapshots.Oldest is { } oldest ? (long)(visible.Value - oldest.Value) : 0,
            ForgottenSnapshots = context.Snapshots.Forgotten,
            OpenIterators = context.Counters.OpenIterators,
            OpenTables = context.TableCache.OpenTables,
            Writes = counters.Writes,
            WrittenBytes = counters.WrittenBytes,
            LogSyncs = counters.LogSyncs,
            Flushes = counters.Flushes,
            FlushedBytes = counters.FlushedBytes,
            Compactions = counters.Compactions,
            CompactionReadBytes = counters.CompactionReadBytes,
            CompactionWrittenBytes = counters.CompactionWrittenBytes,
            DroppedTables = counters.DroppedTables,
            BusyAnswers = counters.BusyAnswers,
            DelayedWrites = counters.DelayedWrites,
            DiskFullAnswers = counters.DiskFullAnswers,
            DiskIsFull = diskIsFull,
            Damage = damage,
        };
    }

    private static LevelStatistics LevelOf(TableInfo[] tables) =>
        new(tables.Length, tables.Sum(t => t.FileSize), tables.Sum(t => t.Entries),
            tables.Sum(t => t.Tombstones + t.RangeTombstones));
}
