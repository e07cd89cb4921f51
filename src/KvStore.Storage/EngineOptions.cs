using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage;

/// <summary>The point at which a write is acknowledged.</summary>
public enum Durability
{
    /// <summary>After an fdatasync that covers it, which concurrent writers share. Survives a power failure.</summary>
    Group,

    /// <summary>
    /// Immediately; the log is synced every <see cref="EngineOptions.SyncInterval"/>. Survives a process crash. A power failure
    /// loses at most one interval's writes.
    /// </summary>
    Interval,

    /// <summary>Immediately; the log is synced only when a segment is full. Survives a process crash.</summary>
    None,
}

/// <summary>Compression of table blocks. The numbers are written to disk.</summary>
public enum Compression : byte
{
    None = 0,

    /// <summary>Brotli at quality 1. <see cref="Zstd"/> is faster and compresses better.</summary>
    Brotli = 1,

    /// <summary>LZ4, the fastest.</summary>
    Lz4 = 2,

    /// <summary>Zstandard at level 1, which gives the smallest tables.</summary>
    Zstd = 3,
}

/// <summary>
/// The options of a store. Immutable. All sizes are in bytes. The files are self-describing, so every option may change between
/// one opening and the next.
/// </summary>
public sealed record EngineOptions
{
    /// <summary>Bytes of keys and values in a table's data block before compression. Smaller blocks read less for one key,
    /// larger ones need a smaller index.</summary>
    public int BlockSize { get; init; } = 4096;

    /// <summary>The number of keys between two restart points (uncompressed keys) of a data block.</summary>
    public int BlockRestartInterval { get; init; } = 16;

    /// <summary>The Bloom filter bits per key in a table; 0 disables the filter.</summary>
    public int BloomBitsPerKey { get; init; } = 10;

    /// <summary>The compression of the data blocks in new tables.</summary>
    public Compression Compression { get; init; } = Compression.None;

    /// <summary>
    /// The compression of flushes to level 0, or null for <see cref="Compression"/>. Their tables are short-lived, and writers
    /// wait if they are written too slowly, so a faster codec suits them.
    /// </summary>
    public Compression? Level0Compression { get; init; }

    /// <summary>
    /// The size of one partition of a two-level index. A table gets a second level if its index would exceed 16 partitions.
    /// Smaller indexes stay entirely in memory while the table is open. From level 3 down, a partition is at most a block.
    /// </summary>
    public int IndexPartitionSize { get; init; } = 64 * 1024;

    /// <summary>Bytes of table blocks kept in memory.</summary>
    public long BlockCacheBytes { get; init; } = 64L << 20;

    /// <summary>
    /// Whether the indexes and filters of open tables count toward <see cref="BlockCacheBytes"/>. They may take three quarters of
    /// it; beyond that, the least recently used tables are closed.
    /// </summary>
    public bool CacheIncludesIndexes { get; init; }

    /// <summary>The maximum number of open table files.</summary>
    public int MaxOpenTables { get; init; } = 1000;

    /// <summary>Whether to create the store if the directory has none. If false, that is an error.</summary>
    public bool CreateIfMissing { get; init; } = true;

    /// <summary>The default durability, which each write may override.</summary>
    public Durability Durability { get; init; } = Durability.Group;

    public TimeSpan SyncInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The memory size at which a memtable is flushed to a table.</summary>
    public long MemtableBytes { get; init; } = 64L << 20;

    /// <summary>The number of full memtables that may wait for a flush before writers block.</summary>
    public int MaxImmutableMemtables { get; init; } = 2;

    /// <summary>
    /// The number of level 0 tables at which compaction starts. Writers are slowed from <c>Level0SlowdownTrigger</c>, and slowed
    /// the most from <c>Level0LimitTrigger</c>.
    /// </summary>
    public int Level0CompactionTrigger { get; init; } = 4;

    public int Level0SlowdownTrigger { get; init; } = 12;

    public int Level0LimitTrigger { get; init; } = 20;

    /// <summary>Bytes of level 1; each deeper level is <see cref="LevelMultiplier"/> times as large.</summary>
    public long LevelBaseBytes { get; init; } = 256L << 20;

    public int LevelMultiplier { get; init; } = 10;

    /// <summary>
    /// Bytes at which compaction begins another table. Level 4 has twice as many, and deeper levels four times as many, but at
    /// most half of <see cref="ReserveBytes"/> if there is a reserve.
    /// </summary>
    public long TargetTableBytes { get; init; } = 32L << 20;

    /// <summary>Compactions that may run at the same time.</summary>
    public int CompactionThreads { get; init; } = 2;

    /// <summary>
    /// The limit on the bytes per second of keys and values that all compactions together process; 0 for no limit.
    /// </summary>
    public long CompactionBytesPerSecond { get; init; }

    /// <summary>
    /// Lets compactions yield to other work. They call it with the bytes of keys and values that they have just processed, and
    /// sleep for the time that it returns. It is not called once level 0 is halfway from its compaction trigger to its slowdown
    /// trigger, so it never slows down writers.
    /// </summary>
    internal Func<long, TimeSpan>? CompactionDelay { get; init; }

    /// <summary>The share of tombstones at which a table is compacted even if its level is not too large.</summary>
    public double TombstoneCompactionRatio { get; init; } = 0.5;

    /// <summary>
    /// How often the store checks whether deleted and overwritten data fill a third of its tables, and if so compacts all of
    /// them; 0 for never.
    /// </summary>
    public TimeSpan ReclaimInterval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The disk space held in reserve and released when the disk is full, so that deletes and compactions can make room; 0 for
    /// none.
    /// </summary>
    public long ReserveBytes { get; init; } = 64L << 20;

    /// <summary>Longest key; at most 32 KiB.</summary>
    public int MaxKeyBytes { get; init; } = 8 << 10;

    public int MaxValueBytes { get; init; } = 32 << 20;

    /// <summary>Largest encoded <see cref="WriteBatch"/>.</summary>
    public int MaxBatchBytes { get; init; } = 64 << 20;

    internal IFileSystem FileSystem { get; init; } = RealFileSystem.Instance;

    /// <summary>Creates the store's scheduler, which the store then owns; null uses real threads.</summary>
    internal Func<IEngineScheduler>? Scheduler { get; init; }

    /// <summary>
    /// Set by an owner that repairs damage. Any failed read then marks its table and calls this, on any thread and possibly under
    /// a lock, and tables with damaged metadata still open.
    /// </summary>
    internal Action? OnDamage { get; init; }

    /// <summary>Called once if a broken invariant has stopped the store, on any thread and possibly under a lock.</summary>
    internal Action<Exception>? OnBug { get; init; }

    /// <summary>
    /// Called with the file and offset from which recovery discards the log as unfinished. An opening may fail after that, and
    /// the next one then finds nothing to discard.
    /// </summary>
    internal Action<string>? OnDiscardedTail { get; init; }

    /// <summary>
    /// The memory of open tables beyond which further ones read their filters through the block cache, if there is one.
    /// </summary>
    internal long PageFiltersAboveBytes { get; init; } = long.MaxValue;

    /// <summary>The keys that new tables omit from their filters. Releases before 0.5.0 cannot read such tables.</summary>
    internal Tables.KeyPattern? UnfilteredKeys { get; init; }

    /// <summary>The keys at which compactions begin a new table, from level 2 down. They change no format.</summary>
    internal Compactions.KeyBoundaries Boundaries { get; init; } = Compactions.KeyBoundaries.None;

    /// <summary>Flushes that are closer together than this form a <see cref="Compactions.WriteBurst"/>; 0 for never.</summary>
    internal TimeSpan BurstPause { get; init; }

    /// <summary>The most bytes of retired segments and ingested tables that are kept for readers of the commit log.</summary>
    internal long MaxRetainedBytes { get; init; } = 4L << 30;

    /// <exception cref="ArgumentException">An option is out of its range; the message names it.</exception>
    internal void Validate()
    {
        Require(MemtableBytes >= 4096, nameof(MemtableBytes), "at least 4096");
        Require(MaxImmutableMemtables >= 1, nameof(MaxImmutableMemtables), "at least 1");
        Require(BlockSize is >= 64 and <= 4 << 20, nameof(BlockSize), "64 to 4 MiB");
        Require(BlockRestartInterval >= 1, nameof(BlockRestartInterval), "at least 1");
        Require(BloomBitsPerKey is >= 0 and <= 64, nameof(BloomBitsPerKey), "0 to 64");
        Require(Enum.IsDefined(Compression), nameof(Compression), "a member of its enumeration");
        Require(Enum.IsDefined(Level0Compression ?? Compression), nameof(Level0Compression), "a member of its enumeration");
        Require(BlockCacheBytes >= 0, nameof(BlockCacheBytes), "0 or more");
        Require(MaxOpenTables >= 1, nameof(MaxOpenTables), "at least 1");
        Require(Level0CompactionTrigger >= 1, nameof(Level0CompactionTrigger), "at least 1");
        Require(Level0SlowdownTrigger >= Level0CompactionTrigger, nameof(Level0SlowdownTrigger),
            "at least Level0CompactionTrigger");
        Require(Level0LimitTrigger > Level0SlowdownTrigger, nameof(Level0LimitTrigger), "more than Level0SlowdownTrigger");
        Require(LevelBaseBytes >= 4096, nameof(LevelBaseBytes), "at least 4096");
        Require(LevelMultiplier >= 2, nameof(LevelMultiplier), "at least 2");
        Require(TargetTableBytes >= 1024, nameof(TargetTableBytes), "at least 1024");
        Require(CompactionThreads is >= 1 and <= 64, nameof(CompactionThreads), "1 to 64");
        Require(CompactionBytesPerSecond >= 0, nameof(CompactionBytesPerSecond), "0 or more");
        Require(TombstoneCompactionRatio > 0, nameof(TombstoneCompactionRatio), "more than 0");
        Require(ReclaimInterval >= TimeSpan.Zero && ReclaimInterval.TotalDays <= 1, nameof(ReclaimInterval), "0 to 1 day");
        Require(ReserveBytes >= 0, nameof(ReserveBytes), "0 or more");
        Require(MaxKeyBytes is >= 1 and <= 32 << 10, nameof(MaxKeyBytes), "1 to 32 KiB");
        Require(MaxValueBytes is >= 1 and <= 256 << 20, nameof(MaxValueBytes), "1 to 256 MiB");
        Require(MaxBatchBytes >= 1024 && MaxBatchBytes <= 1 << 30, nameof(MaxBatchBytes), "1 KiB to 1 GiB");
        Require(SyncInterval > TimeSpan.Zero, nameof(SyncInterval), "more than 0");
    }

    private static void Require(bool holds, string option, string range)
    {
        if (!holds)
            throw new ArgumentException($"The option {option} must be {range}. Nothing was opened.", option);
    }
}
