using System.Runtime.CompilerServices;
using KvStore.Storage.Format;
using KvStore.Storage.Memory;
using KvStore.Storage.Repairs;
using KvStore.Storage.Retention;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Storage;

/// <summary>The components that all parts of an open store share. The references never change after creation.</summary>
internal sealed class StoreContext(string directory, EngineOptions options, IEngineScheduler scheduler, StoreHealth health)
    : IDisposable
{
    internal string Directory { get; } = directory;

    internal EngineOptions Options { get; } = options;

    internal IFileSystem Files { get; } = options.FileSystem;

    internal IEngineScheduler Scheduler { get; } = scheduler;

    /// <summary>
    /// The store's main lock, which guards the memtables, the end of the log and the order of writes. It is held only briefly,
    /// and covers no disk I/O except appending to the log and, if there is no spare, creating a segment.
    /// </summary>
    internal object Gate { get; } = new();

    internal StoreHealth Health { get; } = health;

    internal DamagedTables Damage { get; } = new(options.OnDamage);

    internal LogRetention Retention { get; } = new(directory, options);

    internal Snapshots Snapshots { get; } = new(scheduler);

    internal StoreCounters Counters { get; } = new();

    internal ArenaPool Arenas { get; } = NewPool(options);

    internal BlockCache? Blocks { get; } = options.BlockCacheBytes > 0
        ? new BlockCache(options.BlockCacheBytes, options.BlockSize, health) : null;

    internal TableCache TableCache { get; private set; } = null!;

    /// <summary>Whether the store is closing, so that background work stops at the next opportunity.</summary>
    internal bool Closing
    {
        get => Volatile.Read(ref _closing);
        set => Volatile.Write(ref _closing, value);
    }

    /// <summary>Overrides <see cref="EngineOptions.UnfilteredKeys"/>.</summary>
    internal KeyPattern? UnfilteredKeys { get; set; } = options.UnfilteredKeys;

    private bool _closing;
    private volatile Compression _compression = options.Compression;
    private volatile Compression _level0Compression = options.Level0Compression ?? options.Compression;

    internal void SetCompression(Compression deeper, Compression level0)
    {
        _compression = deeper;
        _level0Compression = level0;
    }

    /// <summary>Returns the options for a new table of a level.</summary>
    internal EngineOptions TableOptions(int level) => Options with
    {
        Compression = level == 0 ? _level0Compression : _compression,
        UnfilteredKeys = UnfilteredKeys,
        // A whole index takes about 1 % of its table's size in memory, which is too much for the deep levels.
        IndexPartitionSize = level < 3 ? Options.IndexPartitionSize : Math.Min(Options.IndexPartitionSize, Options.BlockSize),
    };

    internal string PathOf(string name) => $"{Directory}/{name}";

    /// <summary>Asserts that the calling thread holds the <see cref="Gate"/>.</summary>
    internal void CheckGate([CallerMemberName] string caller = "")
    {
        if (!Monitor.IsEntered(Gate))
            Health.Check(false, $"{caller} is called under the store's gate.");
    }

    /// <summary>Schedules a job with <see cref="StoreHealth.Guard"/>.</summary>
    internal void Enqueue(JobLane lane, Action job) => Scheduler.Enqueue(lane, Health.Guard(job));

    /// <inheritdoc cref="Enqueue"/>
    internal void After(TimeSpan delay, JobLane lane, Action job) => Scheduler.After(delay, lane, Health.Guard(job));

    internal static StoreContext Create(string directory, EngineOptions options)
    {
        IEngineScheduler scheduler = options.Scheduler?.Invoke() ?? new ThreadedScheduler(options.CompactionThreads);
        var context = new StoreContext(directory, options, scheduler, new StoreHealth());
        context.TableCache = new TableCache(context.Files, directory, options, context.Blocks)
        {
            Damage = options.OnDamage is null ? null : context.Damage,
        };
        return context;
    }

    /// <summary>
    /// Records a failed sync for the next opening, because the kernel may mark pages clean that never reached the disk. The
    /// marker need not survive a power failure, after which reads come from the disk anyway.
    /// </summary>
    internal void NoteUnsynced()
    {
        try
        {
            Files.Create(PathOf(FileNames.Unsynced)).Dispose();
        }
        catch (StorageIOException)
        {
            // Either the marker exists, or the disk accepts no writes, so that nothing that needs the marker can follow.
        }
    }

    /// <summary>Deletes a file that the manifest does not list, if possible.</summary>
    internal void DeleteUnlisted(string name)
    {
        try
        {
            Files.Delete(PathOf(name));
        }
        catch (StorageIOException)
        {
            // An orphan costs space until the next start, which deletes it.
        }
    }

    /// <summary>Returns the range tombstones of a table, which it opens unless they are known.</summary>
    internal IReadOnlyList<RangeTombstone> RangeTombstonesOf(TableInfo table)
    {
        if (table.RangeTombstones == 0)
            return [];
        if (table.KnownRanges is { } known)
            return known;
        using TableLease lease = TableCache.Acquire(table);
        table.KnownRanges = lease.Reader.RangeTombstones;
        return lease.Reader.RangeTombstones;
    }

    public void Dispose()
    {
        Scheduler.Dispose();
        TableCache.Dispose();
        Blocks?.Dispose();
        Arenas.Dispose();
    }

    private static ArenaPool NewPool(EngineOptions options)
    {
        int chunk = (int)Math.Clamp(options.MemtableBytes / 16, 4096, 2 << 20);
        return new ArenaPool(chunk, (int)Math.Min(int.MaxValue, options.MemtableBytes / chunk * 2));
    }
}
