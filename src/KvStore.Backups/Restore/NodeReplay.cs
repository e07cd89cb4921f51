using KvStore.Backups.Full;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Scheduling;

namespace KvStore.Backups.Restore;

/// <summary>
/// Rebuilds one node's disk as of a cut, as a checkpoint in a scratch directory. Not thread-safe.
/// <para>Invariants: (1) it has exactly the writes before the node's first mark above the cut, or cannot be opened; (2) its
/// memory does not depend on the log's length; (3) the backup is not changed.</para>
/// </summary>
internal sealed class NodeReplay(BackupFolder folder, NodeHistory node, string directory, ReplayOptions options)
{
    private readonly ScratchFileSystem _files = new(options.Scratch);
    private string? _damage;

    public NodeCopy Copy => node.Base;

    /// <summary>The size of what <see cref="Run"/> reads.</summary>
    public long Bytes => Copy.Files.Where(IsDownloaded).Sum(file => file.Bytes) + node.Chunks.Sum(chunk => chunk.Bytes);

    /// <summary>Damage does not fail it, because the other nodes' copies may suffice. <see cref="Open"/> reports it.</summary>
    /// <exception cref="StorageException">The scratch directory cannot be written.</exception>
    public async Task Run(long stamp, Action<long> onRead, CancellationToken cancelled)
    {
        _files.CreateDirectory(directory);
        try
        {
            foreach (var file in Copy.Files)
            {
                cancelled.ThrowIfCancellationRequested();
                if (!CheckpointStore.IsFileName(file.Name)) throw new BackupException("one of its files has an invalid name");
                if (IsDownloaded(file))
                {
                    folder.Download(file, _files, $"{directory}/{file.Name}");
                    onRead(file.Bytes);
                }
                else _files.Borrow(file.Name, folder.FileSystem, folder.PathOf(file));
            }
            if (Copy.Log is null) return;
            await Replay(stamp, onRead, cancelled);
            foreach (var name in _files.List(directory).Where(one => !CheckpointStore.IsFileName(one)))
                _files.Delete($"{directory}/{name}");
        }
        catch (Exception problem) when (IsDamage(problem))
        {
            _damage = BackupException.CauseOf(problem);
        }
    }

    /// <exception cref="StorageException">The base or the log is damaged.</exception>
    public LsmStore Open() => _damage is null ? CheckpointStore.Open(directory, _files) : throw new StorageException(_damage);

    private bool IsDamage(Exception problem) => problem is StorageIOException failed
        ? failed.Path.StartsWith(folder.Path, StringComparison.Ordinal)
            && !failed.Path.StartsWith(directory, StringComparison.Ordinal)
        : problem is CorruptionException or (BackupException and not ArchiveUnavailableException);

    private bool IsDownloaded(BackupFile file) => !folder.IsLocal || !CheckpointStore.IsTable(file.Name);

    private async Task Replay(long stamp, Action<long> onRead, CancellationToken cancelled)
    {
        var scheduler = new ManualScheduler();
        using var store = LsmStore.Open(directory, EngineOf(scheduler));
        var replay = new HistoryReplay(folder, node, stamp)
        {
            IsSingleThreaded = options.IsSingleThreaded,
            OnRead = onRead,
            Omits = DataKeys.IsIndexEntry,
        };
        await replay.Apply(store, batch =>
        {
            if (!store.Write(batch).IsDone) throw ReplayScheduler.Full(directory);
            scheduler.RunAll();
        }, cancelled);
        store.Flush();
    }

    /// <summary>The copy is read only twice, so it is compacted only to bound the number of tables that a read merges.</summary>
    private EngineOptions EngineOf(ManualScheduler scheduler) => new()
    {
        CreateIfMissing = false,
        FileSystem = _files,
        Scheduler = () => new ReplayScheduler(scheduler, directory),
        Durability = Durability.None,
        Compression = Compression.Lz4,
        ReserveBytes = 0,
        ReclaimInterval = TimeSpan.Zero,
        TombstoneCompactionRatio = double.MaxValue,
        MemtableBytes = Math.Min(options.MaxMemtableBytes, HistoryReplay.BatchBytes + (16 * node.Chunks.Sum(one => one.Bytes))),
        BlockCacheBytes = 8 << 20,
        MaxOpenTables = 64,
        Level0CompactionTrigger = 32,
        Level0SlowdownTrigger = 1000,
        Level0LimitTrigger = 2000,
        LevelBaseBytes = 1L << 30,
        MaxKeyBytes = 32 << 10,
        MaxValueBytes = 256 << 20,
        MaxBatchBytes = 1 << 30,
    };
}
