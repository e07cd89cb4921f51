using System.Buffers;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Commits;
using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Ingestion;
using KvStore.Storage.Iterators;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;
using KvStore.Storage.Repairs;
using KvStore.Storage.Retention;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Tables;

namespace KvStore.Storage;

/// <summary>
/// An ordered key-value store in one directory: a log-structured merge tree (O'Neil et al. 1996) modeled on LevelDB. Writes go to
/// the commit log and to a memtable, full memtables are flushed to tables, and compaction keeps the tables in levels.
/// Thread-safe.
/// <para>Invariants:
/// 1. A write that returned <see cref="WriteStatus.Done"/> is as durable as requested, and every read that starts later sees it.
/// 2. After any crash the store holds an in-order prefix of its writes, including every durable one. A batch is atomic.
/// 3. Corruption on disk throws <see cref="CorruptionException"/>; it never yields a wrong value or a missing key.
/// 4. After a failed sync the store accepts no write until it is reopened (<see cref="StoreFailedException"/>).</para>
/// <para>No single place can assert them. <c>ModelSpec</c> checks 1, <c>CrashPointSpec</c> 2, <c>BitFlipSpec</c> 3 and
/// <c>FaultSpec</c> 4.</para>
/// </summary>
public sealed class LsmStore : IDisposable
{
    private static readonly TimeSpan ReadersPatience = TimeSpan.FromSeconds(2);
    private readonly StoreContext _context;
    private readonly IDisposable _lock;
    private readonly TableCatalog _catalog;
    private readonly StoreViews _views;
    private readonly LogSegments _log;
    private readonly DiskSpace _space;
    private readonly WriteAdmission _admission;
    private readonly CommitQueue _commits;
    private readonly BackgroundWork _background;
    private readonly SpaceReclaimer _reclaimer;
    private readonly DeadRangeReclaimer _deadRanges;
    private readonly TableInstaller _installer;
    private int _disposed;

    private LsmStore(StoreContext context, IDisposable held, Recovery recovery)
    {
        _context = context;
        _lock = held;
        _catalog = recovery.Catalog;
        _space = new DiskSpace(context);
        _log = new LogSegments(context, _catalog, _space, recovery.KeptLogs);
        (List<MemTable> full, MemTable active) = recovery.Divide(_log.Current.Number);
        _views = new StoreViews(context, _catalog, full, active);
        _admission = new WriteAdmission(context, _log, _views, _space);
        _commits = new CommitQueue(context, _log, _views, _admission, recovery.LastSequence);
        _background = new BackgroundWork(context, _catalog, _views, _log, _commits, _admission, _space);
        _reclaimer = new SpaceReclaimer(context, _views, _commits, _admission, _background, _space);
        _deadRanges = new DeadRangeReclaimer(context, _views, _commits, _admission, _background);
        Repair = new StoreRepair(context, _catalog, _views, _commits, _admission, _background);
        _installer = new TableInstaller(context, _catalog, _views, _commits, _background);
        Feed = new LogFeed(context, _catalog, _commits, _installer);
        var replacing = new ImageInstaller(
            context, _catalog, _views, _commits, _admission, _background, _space, _installer, Flush);
        Images = new StoreImages(context, _catalog, _views, _commits, _background, _space, replacing);
        _admission.Schedule = _background.Schedule;
        _space.Regained = _background.Look;
        _space.UnflushedBytes = UnflushedBytes;
        context.Health.OnBug = OnBug;
    }

    /// <summary>The number of the newest write that reads see.</summary>
    internal SequenceNumber LastSequence => _commits.Visible;

    /// <summary>The failure that has stopped writes, or null if the store is healthy.</summary>
    public StoreFailedException? Failure => _context.Health.Failure;

    /// <summary>The number of the newest write that survives a power failure.</summary>
    internal SequenceNumber SyncedSequence => _commits.Synced;

    internal StoreRepair Repair { get; }

    internal LogFeed Feed { get; }

    internal StoreImages Images { get; }

    /// <summary>Opens and recovers a store. Creates it if it does not exist and the options allow that.</summary>
    /// <exception cref="StoreLockedException">It is open elsewhere.</exception>
    /// <exception cref="CorruptionException">A part of it is damaged. Nothing was changed.</exception>
    /// <exception cref="UnsupportedFormatException">A newer release wrote it, or it is not a store.</exception>
    /// <exception cref="StoreMissingException">The store does not exist, and the options do not allow creating it.</exception>
    /// <exception cref="DiskFullException">The disk is full, and the reserve is not enough. No data is lost.</exception>
    public static LsmStore Open(string directory, EngineOptions? options = null)
    {
        options ??= new EngineOptions();
        options.Validate();
        directory = StoreDirectory.Prepare(directory, options);
        IDisposable held = options.FileSystem.Lock($"{directory}/{FileNames.Lock}");
        LsmStore store;
        bool tidy;
        try
        {
            store = RecoverWithReserve(directory, options, held, out tidy);
        }
        catch
        {
            held.Dispose();
            throw;
        }

        try
        {
            store.Start();
            tidy |= store.PassTableSequences();
            if (tidy && !store._space.IsFull)
                store.TidyUp();
            return store;
        }
        catch
        {
            store.Abandon();
            throw;
        }
    }

    public WriteResult Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, WriteOptions options = default)
    {
        Limits.Check(_context.Options, key.Length, value.Length);
        return _commits.Write(ValueKind.Put, key, value, options);
    }

    public WriteResult Delete(ReadOnlySpan<byte> key, WriteOptions options = default)
    {
        Limits.Check(_context.Options, key.Length, 0);
        return _commits.Write(ValueKind.Delete, key, default, options);
    }

    /// <summary>
    /// Deletes every key from <paramref name="begin"/> (inclusive) to <paramref name="end"/> (exclusive). The cost does not
    /// depend on the number of keys.
    /// </summary>
    public WriteResult DeleteRange(ReadOnlySpan<byte> begin, ReadOnlySpan<byte> end, WriteOptions options = default)
    {
        Limits.CheckRange(_context.Options, begin, end);
        return _commits.Write(ValueKind.RangeDelete, begin, end, options);
    }

    /// <summary>Applies a batch atomically. An empty batch does nothing.</summary>
    public WriteResult Write(WriteBatch batch, WriteOptions options = default)
    {
        Limits.Check(_context.Options, batch);
        return batch.Count == 0 ? new WriteResult(WriteStatus.Done, LastSequence, default) : _commits.Write(batch, options);
    }

    /// <summary>
    /// The non-blocking form of <see cref="Write"/>: logs the batch and returns, leaving the sync to the engine. Returns
    /// <see cref="WriteStatus.Busy"/> instead of waiting for room. The batch may be reused once this returns.
    /// </summary>
    /// <param name="batch">At least one operation.</param>
    /// <param name="callback">Invoked exactly once if the result is <see cref="WriteStatus.Done"/>, and otherwise never. It runs
    /// when the write is visible and as durable as requested, or has failed. Callbacks run in write order on an engine thread,
    /// never inside this call, and before <see cref="Dispose"/> returns. A callback must be short, must not throw, and must not
    /// close the store.</param>
    /// <param name="options"><see cref="WriteOptions.NeverWait"/> is implied.</param>
    /// <returns><c>Done</c> if the batch is logged, has its sequence number and survives a process crash. It is not yet
    /// guaranteed to be durable or visible.</returns>
    public WriteResult Submit(WriteBatch batch, Action<WriteCompletion> callback, WriteOptions options = default) =>
        Submit(batch, callback, options, mayComplete: false, out _);

    /// <summary>
    /// Like the other overload, but a write with nothing to wait for (it needs no sync, and all earlier writes are complete)
    /// completes inline. Then <paramref name="isComplete"/> is true and the callback is not invoked, which saves a switch to an
    /// engine thread.
    /// </summary>
    internal WriteResult Submit(
        WriteBatch batch, Action<WriteCompletion> callback, out bool isComplete, WriteOptions options = default) =>
        Submit(batch, callback, options, mayComplete: true, out isComplete);

    private WriteResult Submit(
        WriteBatch batch, Action<WriteCompletion> callback, WriteOptions options, bool mayComplete, out bool isComplete)
    {
        ArgumentNullException.ThrowIfNull(callback);
        Limits.Check(_context.Options, batch);
        if (batch.Count == 0)
            throw new ArgumentException("The batch is empty. Nothing was changed.", nameof(batch));
        return _commits.Submit(batch, callback, options, mayComplete, out isComplete);
    }

    /// <summary>Like <see cref="Submit"/>, but returns a task that completes when the callback would be invoked.</summary>
    public Task<WriteResult> WriteAsync(WriteBatch batch, WriteOptions options = default)
    {
        if (batch.Count == 0)
            return Task.FromResult(new WriteResult(WriteStatus.Done, LastSequence, default));
        var done = new TaskCompletionSource<WriteResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        WriteResult logged = Submit(batch, Complete, options);
        return logged.IsDone ? done.Task : Task.FromResult(logged);

        void Complete(WriteCompletion completion)
        {
            if (completion.Failure is { } failure)
                done.SetException(failure);
            else
                done.SetResult(new WriteResult(WriteStatus.Done, completion.Sequence, default));
        }
    }

    /// <summary>Returns the value of a key in a new array, or null if there is none.</summary>
    public byte[]? Get(ReadOnlySpan<byte> key, StoreSnapshot? snapshot = null)
    {
        var sink = default(ArraySink);
        return Get(key, snapshot, ref sink) ? sink.Value : null;
    }

    /// <summary>Copies the value into a span.</summary>
    /// <param name="length">The value's full length. If it exceeds the destination, only the beginning was copied.</param>
    /// <returns>False if there is no value.</returns>
    public bool TryGet(ReadOnlySpan<byte> key, Span<byte> destination, out int length, StoreSnapshot? snapshot = null)
    {
        var sink = new SpanSink(destination);
        bool found = Get(key, snapshot, ref sink);
        length = sink.Length;
        return found;
    }

    /// <summary>Appends the value to a writer.</summary>
    /// <returns>False if there is no value.</returns>
    public bool TryGet(ReadOnlySpan<byte> key, IBufferWriter<byte> writer, StoreSnapshot? snapshot = null)
    {
        var sink = new WriterSink(writer);
        return Get(key, snapshot, ref sink);
    }

    public bool Contains(ReadOnlySpan<byte> key, StoreSnapshot? snapshot = null)
    {
        var sink = default(NoSink);
        return Get(key, snapshot, ref sink);
    }

    /// <summary>Passes the pinned value to a custom sink, which allows reading without a copy.</summary>
    internal bool Get<TSink>(ReadOnlySpan<byte> key, StoreSnapshot? snapshot, ref TSink sink)
        where TSink : struct, IValueSink, allows ref struct
    {
        return Look(key, snapshot, cachedOnly: false, ref sink) == LookupState.Found;
    }

    /// <summary>
    /// Like <see cref="Get{TSink}"/>, but uses only memory: memtables, the filters of open tables, and cached blocks. It is for
    /// callers that must not block on the disk. On <see cref="CachedLookup.NotCached"/>, call <see cref="Get{TSink}"/> from
    /// another thread, which loads the block into the cache.
    /// </summary>
    internal CachedLookup TryGetCached<TSink>(ReadOnlySpan<byte> key, StoreSnapshot? snapshot, ref TSink sink)
        where TSink : struct, IValueSink, allows ref struct
    {
        return Look(key, snapshot, cachedOnly: true, ref sink) switch
        {
            LookupState.Found => CachedLookup.Found,
            LookupState.NotCached => CachedLookup.NotCached,
            _ => CachedLookup.NotFound,
        };
    }

    /// <summary>Like <see cref="TryGetCached{TSink}"/>, but copies the value into a span.</summary>
    /// <param name="length">The value's length; larger than the destination when it did not fit.</param>
    public CachedLookup TryGetCached(
        ReadOnlySpan<byte> key, Span<byte> destination, out int length, StoreSnapshot? snapshot = null)
    {
        var sink = new SpanSink(destination);
        CachedLookup answer = TryGetCached(key, snapshot, ref sink);
        length = sink.Length;
        return answer;
    }

    /// <summary>Like <see cref="TryGetCached{TSink}"/>, but appends the value to a writer.</summary>
    public CachedLookup TryGetCached(ReadOnlySpan<byte> key, IBufferWriter<byte> writer, StoreSnapshot? snapshot = null)
    {
        var sink = new WriterSink(writer);
        return TryGetCached(key, snapshot, ref sink);
    }

    /// <summary>
    /// Reads several keys from one consistent state. Returns their values in the order given, with null for a missing key.
    /// </summary>
    public byte[]?[] MultiGet(IReadOnlyList<byte[]> keys, StoreSnapshot? snapshot = null)
    {
        var values = new byte[]?[keys.Count];
        ReadView view = _views.Take();
        try
        {
            SequenceNumber sequence = snapshot?.Sequence ?? _commits.Visible;
            for (int i = 0; i < values.Length; i++)
            {
                var sink = default(ArraySink);
                snapshot?.RequireReadable(keys[i]);
                PointReader.Get(_context.TableCache, view, keys[i], sequence, cachedOnly: false, ref sink);
                values[i] = sink.Value;
            }
        }
        catch (InvariantViolationException bug)
        {
            _context.Health.Fail(bug);
            throw;
        }
        finally
        {
            view.Release();
        }

        return values;
    }

    /// <summary>Creates an iterator over the current state or over a snapshot. The caller must dispose it.</summary>
    public StoreIterator NewIterator(IterateOptions? options = null)
    {
        options ??= new IterateOptions();
        ReadView view = _views.Take();
        try
        {
            SequenceNumber sequence = options.Snapshot?.Sequence ?? _commits.Visible;
            (byte[]? lower, byte[]? upper) = options.Bounds();
            options.Snapshot?.RequireReadable(lower, upper);
            return new StoreIterator(_context.Counters, view, ViewIterators.Entries(_context, view, options.FillCache),
                ViewIterators.Ranges(_context, view), sequence, lower, upper)
            {
                Reclaimer = _deadRanges,
            };
        }
        catch (Exception e)
        {
            if (e is InvariantViolationException bug)
                _context.Health.Fail(bug);
            view.Release();
            throw;
        }
    }

    /// <summary>Takes a snapshot of the current state, which stays readable until it is disposed.</summary>
    public StoreSnapshot Snapshot() =>
        new(Repair.Drops, Images.Replaced, _context.Snapshots.Take(() => _commits.Visible), _context.Snapshots.Release);

    /// <summary>Makes all earlier writes durable, including those written with weaker durability.</summary>
    public void Sync()
    {
        _commits.Sync();
        _context.Health.ThrowIfFailed();
    }

    /// <summary>Returns when everything written before is in tables.</summary>
    /// <exception cref="DiskFullException">The disk has no room for the tables. The writes stay in the commit log.</exception>
    public void Flush()
    {
        lock (_context.Gate)
        {
            MemTable active = _views.Active;
            if (active.Count > 0)
            {
                while (_views.ImmutableCount >= _context.Options.MaxImmutableMemtables)
                    _background.AwaitFlushed(_views.OldestImmutable!);
                if (_views.Active == active && !_admission.TryRotate())
                {
                    _space.NoteFull();
                    throw new DiskFullException("flush", _context.Directory, 28, "no space for a new commit log segment");
                }
            }

            _background.AwaitFlushed(active, unlessActive: active.Count == 0);
        }
    }

    /// <summary>
    /// Flushes, then rewrites all tables in a range into one level; a null bound is open. Blocks until it has finished.
    /// </summary>
    /// <exception cref="DiskFullException">The disk has no room for its next step. No data is lost.</exception>
    public void Compact(byte[]? begin = null, byte[]? end = null)
    {
        Flush();
        _background.CompactRange(begin, end);
    }

    /// <summary>
    /// Like <see cref="Compact"/> for the whole store, but runs in the background and yields to other compactions. It ends early
    /// if a table is corrupt or the disk fills. <see cref="StoreStatistics.CompactionRemainingBytes"/> reports its progress.
    /// At its end, deleted data is also gone from the commit log and the manifest.
    /// </summary>
    internal void StartCompaction()
    {
        lock (_context.Gate)
        {
            _context.Health.ThrowIfFailed();
            ObjectDisposedException.ThrowIf(_context.Closing, this);
            _background.RequestFull(erases: true);
        }
    }

    /// <summary>
    /// Overrides <see cref="EngineOptions.Compression"/> and <see cref="EngineOptions.Level0Compression"/> until the store is
    /// closed. Existing tables keep their compression until a compaction rewrites them.
    /// </summary>
    internal void SetCompression(Compression compression, Compression level0Compression)
    {
        if (!Enum.IsDefined(compression) || !Enum.IsDefined(level0Compression))
            throw new ArgumentException("The compression must be a member of its enumeration. Nothing was changed.");
        _context.SetCompression(compression, level0Compression);
    }

    /// <summary>Sets <see cref="EngineOptions.UnfilteredKeys"/> until the store is closed.</summary>
    internal void OmitFromFilters(Tables.KeyPattern keys) => _context.UnfilteredKeys = keys;

    /// <summary>Returns when no flush or compaction is due.</summary>
    internal void WaitForBackgroundWork() => _background.WaitIdle();

    /// <summary>
    /// Creates a copy of the store in a new directory on the same file system. It uses hard links, so it takes little time and no
    /// extra space. The copy holds everything written before the call.
    /// </summary>
    public void Checkpoint(string directory) => TakeCheckpoint(directory);

    /// <summary>Like <see cref="Checkpoint"/>, but returns the sequence number after which the log continues the copy.</summary>
    internal SequenceNumber TakeCheckpoint(string directory)
    {
        Flush();
        return StoreCheckpoint.Write(_context, _catalog, _installer, directory);
    }

    /// <summary>Reads every table and the manifest from disk, bypassing the block cache, and checks every block.</summary>
    /// <returns>The corruption found; empty if there is none.</returns>
    public IReadOnlyList<CorruptionException> Verify() => StoreVerifier.Run(_context, _catalog);

    /// <inheritdoc cref="StoreViews.UncompressedBytes"/>
    internal long UncompressedBytes => _views.UncompressedBytes;

    /// <inheritdoc cref="TableSet.CompressedShare"/>
    internal double CompressedShare => _catalog.Current.CompressedShare;

    public StoreStatistics Statistics()
    {
        lock (_context.Gate)
        {
            var statistics = StoreStatistics.Of(
                _context, _catalog.Current, _views, LastSequence, _background.Damage, _space.IsFull);
            return statistics with
            {
                CompactionRemainingBytes = _background.FullRemainingBytes,
                CompactionWasAbandoned = _background.IsFullAbandoned,
            };
        }
    }

    /// <summary>
    /// Stops background work, makes the log durable and closes the files. Waits briefly for reads in progress. Dispose all
    /// iterators first; otherwise the memory that they hold is not freed.
    /// </summary>
    /// <exception cref="InvalidOperationException">A reader was still active. Everything else was closed.</exception>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        lock (_context.Gate)
        {
            _context.Closing = true;
            _context.Scheduler.Wake(_context.Gate);
        }

        Images.Close();
        _commits.Close();
        _context.Scheduler.Dispose();
        lock (_context.Gate)
            _views.Close();
        for (int waited = 0; _views.AnyHeld && waited < ReadersPatience.TotalMilliseconds; waited++)
            _context.Scheduler.Sleep(TimeSpan.FromMilliseconds(1));
        _log.Dispose();
        _catalog.Dispose();
        _lock.Dispose();
        if (_views.AnyHeld)
            throw new InvalidOperationException(
                "The store was closed while a reader was open: its memory was not freed. Dispose iterators before the store.");
        _context.Dispose();
    }

    /// <summary>Begins a table for a key range in which the store has nothing. The caller must dispose the result.</summary>
    /// <param name="isSmall">Whether to compress it like a flush, because a compaction will merge it with others.</param>
    internal TableIngestion BeginIngestion(bool isSmall = false) => _installer.Begin(isSmall);

    private static LsmStore RecoverWithReserve(string directory, EngineOptions options, IDisposable held, out bool tidy)
    {
        DiskSpace.LetGoIfShort(options.FileSystem, directory);
        try
        {
            return Recover(directory, options, held, out tidy);
        }
        catch (DiskFullException)
        {
            // The free space does not show a quota, or what another program has taken since.
            if (!DiskSpace.LetGo(options.FileSystem, directory))
                throw;
            return Recover(directory, options, held, out tidy);
        }
    }

    private static LsmStore Recover(string directory, EngineOptions options, IDisposable held, out bool tidy)
    {
        StoreContext context = StoreContext.Create(directory, options);
        using var recovery = new Recovery(context);
        try
        {
            recovery.Run();
            tidy = recovery.HasManySegments;
            return new LsmStore(context, held, recovery);
        }
        catch (Exception e)
        {
            // Another attempt follows, whose sync would skip the pages that this one has failed to write.
            if (e is DiskFullException { Operation: "fdatasync" })
                context.NoteUnsynced();
            recovery.Abandon();
            context.Dispose();
            throw;
        }
    }

    /// <summary>Closes a store that failed to open, ignoring errors so that the original failure is reported.</summary>
    private void Abandon()
    {
        try
        {
            Dispose();
        }
        catch (StorageException)
        {
            // Anything unsynced is still in the log, and was acknowledged by the previous process.
        }
    }

    /// <summary>
    /// Catches up on the flushes and compactions that earlier short runs skipped, so that segments and tables do not pile up.
    /// </summary>
    private void TidyUp()
    {
        try
        {
            Flush();
            if (_catalog.Current.Levels[0].Length >= _context.Options.Level0SlowdownTrigger)
                WaitForBackgroundWork();
        }
        catch (DiskFullException)
        {
            // The store must open on a full disk, for reads and deletes.
        }
    }

    private void OnBug(Exception bug)
    {
        // The thread that found it may hold a lock under which the gate must not be taken.
        _context.Enqueue(JobLane.Commit, _commits.NotifyWaitersIfFailed);
        _context.Options.OnBug?.Invoke(bug);
    }

    private long UnflushedBytes()
    {
        lock (_context.Gate)
            return _views.ImmutableBytes;
    }

    private void Start()
    {
        _space.Open();
        lock (_context.Gate)
        {
            _log.PrepareSpare();
            _background.Schedule();
            _reclaimer.ScheduleCheck();
        }
    }

    /// <summary>
    /// A synced skip record is damaged before anything vouches for it, and recovery takes it for a torn write. The imported
    /// entries would be invisible, and later hide newer writes. Returns whether the counter had to be raised.
    /// </summary>
    private bool PassTableSequences()
    {
        SequenceNumber newest = _catalog.Current.All.Select(table => table.LargestSequence).DefaultIfEmpty().Max();
        if (newest <= LastSequence)
            return false;

        // The log no longer leads from an earlier checkpoint to these tables.
        _context.Retention.Remove(static _ => true);
        _commits.Skip(newest, usesReserve: true);
        return true;
    }

    /// <summary>Starts to read the block of an uncached key, so that the reads of several keys overlap.</summary>
    internal void Prefetch(ReadOnlySpan<byte> key)
    {
        ReadView view = _views.Take();
        try
        {
            PointReader.Prefetch(_context.TableCache, view.Tables, key);
        }
        finally
        {
            view.Release();
        }
    }

    /// <inheritdoc cref="Memory.MemTable.Prefetch"/>
    internal void PrefetchFromMemtable(ReadOnlySpan<ulong> hashes)
    {
        ReadView view = _views.Take();
        try
        {
            view.Active.Prefetch(hashes);
        }
        finally
        {
            view.Release();
        }
    }

    private LookupState Look<TSink>(ReadOnlySpan<byte> key, StoreSnapshot? snapshot, bool cachedOnly, ref TSink sink)
        where TSink : struct, IValueSink, allows ref struct
    {
        ReadView view = _views.Take();
        try
        {
            // Take the view before the sequence number, so that nothing compaction dropped from the view is visible at that
            // number.
            SequenceNumber sequence = snapshot?.Sequence ?? _commits.Visible;
            snapshot?.RequireReadable(key);
            return PointReader.Get(_context.TableCache, view, key, sequence, cachedOnly, ref sink);
        }
        catch (InvariantViolationException bug)
        {
            _context.Health.Fail(bug);
            throw;
        }
        finally
        {
            view.Release();
        }
    }
}
