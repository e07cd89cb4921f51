using KvStore.Data;
using KvStore.Storage;
using KvStore.Transport.Processes;

namespace KvStore.Node.Settings;

/// <summary>Section <c>kv-store.storage</c>. Sizes in bytes.</summary>
internal sealed record StorageSettings(
    string Directory, Durability Sync, TimeSpan SyncInterval, long MemtableBytes, int Memtables, long CacheBytes, int OpenTables,
    int CompactionThreads, long CompactionRate, long ReserveBytes, int GatherBytes, int Readers)
{
    /// <summary>The dispatcher of the readers.</summary>
    public const string ReaderDispatcher = "kv-store.storage.reader-dispatcher";

    /// <summary>The dispatcher of the storage actor.</summary>
    public const string WriterDispatcher = "kv-store.storage.writer-dispatcher";

    /// <summary>The dispatcher of the long reads and writes that clients may wait for.</summary>
    internal const string QueryDispatcher = "kv-store.storage.query-dispatcher";

    /// <summary>The dispatcher of background work on the disk. Its threads may have a low priority.</summary>
    internal const string ScanDispatcher = "kv-store.storage.scan-dispatcher";
    internal const string ImageDispatcher = "kv-store.storage.image-dispatcher";

    internal const int MinAutoOpenTables = 500, MaxAutoOpenTables = 65_536;

    private const string Section = "kv-store.storage";

    /// <summary>Whether data is kept only in memory.</summary>
    public bool InMemory { get; init; }

    /// <summary>The compression of new tables, once the cluster version allows it.</summary>
    internal (Compression Level0, Compression Deeper) Compressions { get; init; }

    /// <summary>False if the operator has set the cache's size, which then applies only to blocks.</summary>
    internal bool CacheIncludesIndexes { get; init; }

    /// <summary>The time between the starts of two scrubs; zero if there are none.</summary>
    internal TimeSpan ScrubInterval { get; init; }

    /// <summary>The most commit log that is kept for backups that have not copied it.</summary>
    internal long BackupLogBytes { get; init; }

    internal static StorageSettings Read(SettingsReader reader, MemoryBudget memory)
    {
        var directory = reader.Text($"{Section}.directory");
        if (directory.Length == 0) reader.Mistake($"{Section}.directory", "is empty. Set it to a directory for this node alone");
        var cacheBytes = reader.BytesOrAuto($"{Section}.cache-bytes", 0, 1L << 40);
        return new StorageSettings(
            directory,
            ReadSync(reader),
            reader.Duration($"{Section}.sync-interval", TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(1)),
            reader.BytesOrAuto($"{Section}.memtable-bytes", 64 << 10, 1 << 30) ?? memory.MemtableBytes,
            reader.Int($"{Section}.memtables", 1, 16),
            cacheBytes ?? memory.CacheBytes,
            reader.IntOrAuto($"{Section}.open-tables", 10, 1_000_000) ?? AutoOpenTables(DescriptorLimit.OfThisProcess()),
            reader.Int($"{Section}.compaction-threads", 1, 64),
            reader.Bytes($"{Section}.compaction-rate", 0, 1L << 40),
            reader.Bytes($"{Section}.reserve-bytes", 0, 1L << 40),
            (int)reader.Bytes($"{Section}.batch-bytes", 4 << 10, 16 << 20),
            reader.Int($"{Section}.readers", 1, 256))
        {
            InMemory = reader.Flag($"{Section}.in-memory"),
            Compressions = ReadCompressions(reader),
            CacheIncludesIndexes = cacheBytes is null,
            ScrubInterval = reader.Duration($"{Section}.scrub-interval", TimeSpan.Zero, TimeSpan.FromDays(365)),
            BackupLogBytes = reader.Bytes($"{Section}.backup-log-bytes", 64 << 10, 1L << 40),
        };
    }

    /// <summary>Leaves three quarters of the process's descriptors to connections, and to the host of an embedded node.</summary>
    internal static int AutoOpenTables(int? descriptorLimit) =>
        Math.Clamp((descriptorLimit ?? int.MaxValue) / 4, MinAutoOpenTables, MaxAutoOpenTables);

    internal EngineOptions EngineOptions(NodeStartup startup) => new()
    {
        FileSystem = startup.FileSystem,
        Scheduler = startup.Scheduler,
        Durability = Sync,
        SyncInterval = SyncInterval,
        MemtableBytes = MemtableBytes,
        // A batch may rewrite every page that it has read.
        MaxBatchBytes = 1 << 30,
        MaxImmutableMemtables = Memtables,
        // Blocks of 4 KiB compress to about a fifth more.
        BlockSize = 8 << 10,
        BlockCacheBytes = CacheBytes,
        CacheIncludesIndexes = CacheIncludesIndexes,
        PageFiltersAboveBytes = CacheBytes / 4,
        // A small cache has no room for whole indexes, so it loads them in parts.
        IndexPartitionSize = (int)Math.Clamp(CacheBytes / 8192, 4 << 10, 64 << 10),
        MaxOpenTables = OpenTables,
        CompactionThreads = CompactionThreads,
        CompactionBytesPerSecond = CompactionRate,
        Boundaries = DataKeys.Boundaries,
        BurstPause = TimeSpan.FromSeconds(5),
        MaxRetainedBytes = BackupLogBytes,
        ReserveBytes = InMemory ? 0 : ReserveBytes,
    };

    private static (Compression Level0, Compression Deeper) ReadCompressions(SettingsReader reader)
    {
        const string path = $"{Section}.compression";
        switch (reader.Text(path))
        {
            case "by-level": return (Compression.Lz4, Compression.Zstd);
            case "lz4": return (Compression.Lz4, Compression.Lz4);
            case "zstd": return (Compression.Zstd, Compression.Zstd);
            case "none": return default;
            default:
                reader.Mistake(path, "must be by-level, lz4, zstd or none");
                return default;
        }
    }

    private static Durability ReadSync(SettingsReader reader)
    {
        const string path = $"{Section}.sync";
        switch (reader.Text(path))
        {
            case "group": return Durability.Group;
            case "interval": return Durability.Interval;
            case "none": return Durability.None;
            default:
                reader.Mistake(path, "must be group, interval or none");
                return Durability.Group;
        }
    }
}
