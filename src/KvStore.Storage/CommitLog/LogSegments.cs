using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.CommitLog;

/// <summary>
/// The commit log segments of an open store: the current one, older ones whose entries are not yet in tables, and a spare that
/// becomes the next. Used under the store's gate. Syncs run outside the gate, one at a time (<see cref="CommitQueue"/>).
/// <para>If possible the spare is a recycled segment, because overwriting allocated space makes a sync about twice as
/// fast.</para>
/// <para>Invariants:
/// 1. A segment's name is durable before its first record is written.
/// 2. Segments become durable in order: the current one is synced only after all older ones. An older segment is durable once a
///    sync that started after its last record has completed.
/// 3. A segment is not closed, deleted or recycled while it is being synced.
/// 4. Segment numbers increase in the order in which the segments are written.</para>
/// <para>Invariant 1 shows only after a crash, so it is not asserted. <c>CrashPointSpec</c> checks it.</para>
/// </summary>
internal sealed class LogSegments : IDisposable
{
    internal static readonly TimeSpan VouchAfter = TimeSpan.FromMilliseconds(100);

    private readonly StoreContext _context;
    private readonly TableCatalog _catalog;
    private readonly DiskSpace _space;
    private readonly List<SegmentWriter> _older = [];
    private readonly List<FileNumber> _recovered;
    private readonly Queue<FileNumber> _retired = new();

    /// <summary>The segments of the latest sync, which may have ended.</summary>
    private SegmentWriter[] _lastSync = [];
    private SegmentWriter? _spare;
    private bool _preparing;
    private bool _vouchesLater;
    private volatile bool _spareFailed;
    private int _durableOlder;

    /// <param name="context">The store.</param>
    /// <param name="catalog">Allocates file numbers.</param>
    /// <param name="space">Tells whether a segment may be preallocated.</param>
    /// <param name="recovered">Sealed, durable segments that recovery has read and that are not in tables yet.</param>
    internal LogSegments(StoreContext context, TableCatalog catalog, DiskSpace space, List<FileNumber> recovered)
    {
        _context = context;
        _catalog = catalog;
        _space = space;
        _recovered = recovered;
        Current = NewSegment();
        Current.EarlierAreDurable();
    }

    internal SegmentWriter Current { get; private set; }

    /// <summary>Whether any full segment has not been synced yet.</summary>
    internal bool OlderNeedSync => _durableOlder < _older.Count;

    /// <summary>
    /// Whether rotation can proceed without waiting: the spare is ready, or preparing it failed and the writer must retry to see
    /// the error. If false, a spare is being prepared.
    /// </summary>
    internal bool CanRotateAtOnce
    {
        get
        {
            if (_spare is null && !_spareFailed)
                PrepareSpare();
            return _spare is not null || _spareFailed;
        }
    }

    internal long SegmentBytes => _context.Options.MemtableBytes + (_context.Options.MemtableBytes / 8);

    /// <summary>Ends the current segment and switches to the next.</summary>
    /// <exception cref="DiskFullException">Nothing changed.</exception>
    internal void Rotate()
    {
        _context.CheckGate();
        SegmentWriter next = _spare ?? NewSegment();
        _context.Health.Check(next.Number.Value > Current.Number.Value, "Segment numbers rise in the order of writing.");
        _spare = null;
        try
        {
            Current.AppendEnd();
        }
        catch
        {
            _spare = next;
            throw;
        }

        _older.Add(Current);
        Current = next;
    }

    /// <summary>Returns the segments to sync, in order. The caller passes them to <see cref="Synced"/> afterwards.</summary>
    internal SegmentWriter[] ToSync(bool olderOnly)
    {
        _context.CheckGate();
        bool omitsUnsynced = _durableOlder > 0 && !_older[_durableOlder - 1].IsDurable;
        _context.Health.Check(!omitsUnsynced, "Segments become durable in order.");
        if (!olderOnly && !OlderNeedSync)
        {
            _lastSync = [Current];
        }
        else
        {
            IEnumerable<SegmentWriter> older = _older.Skip(_durableOlder);
            _lastSync = olderOnly ? [.. older] : [.. older, Current];
        }

        return _lastSync;
    }

    internal void Synced(SegmentWriter[] segments)
    {
        _context.Health.Check(segments == _lastSync, "The sync that ends is the latest one.");
        foreach (SegmentWriter segment in segments)
        {
            // A segment that was still current when its sync started may have later records that the sync did not cover.
            if (_older.IndexOf(segment) == _durableOlder && segment.IsDurable)
                _durableOlder++;
        }

        if (_durableOlder == _older.Count)
            Current.EarlierAreDurable();
        if (_vouchesLater || _context.Closing)
            return;
        _vouchesLater = true;
        _context.After(VouchAfter, JobLane.Commit, Vouch);
    }

    /// <summary>Retires the segments below this number, whose entries are in tables, unless a sync is using them.</summary>
    internal void Retire(FileNumber firstNeeded, bool syncing)
    {
        _context.CheckGate();
        foreach (FileNumber number in _recovered.FindAll(number => number.Value < firstNeeded.Value))
            _retired.Enqueue(number);
        _recovered.RemoveAll(number => number.Value < firstNeeded.Value);
        // No sync uses a segment that is already durable.
        while ((!syncing || _durableOlder > 0) && _older.Count > 0 && _older[0].Number.Value < firstNeeded.Value)
        {
            bool isBeingSynced = syncing && Array.IndexOf(_lastSync, _older[0]) >= 0;
            _context.Health.Check(!isBeingSynced, "A segment is not closed while it is being synced.");
            _older[0].Dispose();
            _retired.Enqueue(_older[0].Number);
            _older.RemoveAt(0);
            _durableOlder = Math.Max(0, _durableOlder - 1);
        }

        PrepareSpare();
    }

    /// <summary>Schedules a background job that prepares the next segment and deletes unneeded ones.</summary>
    internal void PrepareSpare()
    {
        _context.CheckGate();
        if (_preparing || _context.Closing)
            return;
        _preparing = true;
        _context.Enqueue(JobLane.Flush, Prepare);
    }

    /// <summary>Removes the retired segments, and what recycled ones have kept of them. Runs in the flush lane.</summary>
    internal void EraseOldRecords()
    {
        Prepare();
        lock (_context.Gate)
        {
            if (_context.Closing || _context.Health.Failure is not null)
                return;
            foreach (SegmentWriter? segment in (SegmentWriter?[])[.. _older, Current, _spare])
                segment?.ZeroTail(SegmentBytes);
        }
    }

    public void Dispose()
    {
        foreach (SegmentWriter segment in _older)
            segment.Dispose();
        Current.Dispose();
        _spare?.Dispose();
    }

    /// <summary>
    /// Records the last sync, because only a later record distinguishes damage from a torn write. This one is not synced.
    /// </summary>
    private void Vouch()
    {
        lock (_context.Gate)
        {
            _vouchesLater = false;
            try
            {
                if (!_context.Closing && _context.Health.Failure is null)
                    Current.Vouch();
            }
            catch (StorageIOException)
            {
                // It holds no data. The next write takes its place, and reports a failure that lasts.
            }
        }
    }

    private void Prepare()
    {
        try
        {
            bool needed;
            lock (_context.Gate)
                needed = _spare is null && !_context.Closing;
            if (needed)
            {
                SegmentWriter spare = _context.Options.Durability == Durability.Group && TakeRetired(out FileNumber old)
                    ? Recycle(old)
                    : NewSegment();
                Keep(spare);
                _spareFailed = false;
            }

            while (TakeRetired(out FileNumber number))
                _context.Files.Delete(_context.PathOf(FileNames.CommitLog(number)));
        }
        catch (StorageIOException)
        {
            // There is no spare, and old files remain. The writer that needs a segment creates it and reports any failure.
            _spareFailed = true;
        }
        finally
        {
            lock (_context.Gate)
                _preparing = false;
        }
    }

    /// <summary>
    /// Keeps a spare, unless a writer has meanwhile created a segment with a higher number: recovery reads segments in numeric
    /// order.
    /// </summary>
    private void Keep(SegmentWriter spare)
    {
        lock (_context.Gate)
        {
            if (spare.Number.Value > Current.Number.Value)
            {
                _spare = spare;
                return;
            }

            _retired.Enqueue(spare.Number);
        }

        spare.Dispose();
    }

    /// <summary>Returns the next retired segment that is not kept for the log's readers.</summary>
    private bool TakeRetired(out FileNumber number)
    {
        while (DequeueRetired(out number))
        {
            if (!_context.Retention.TryKeep(number, _catalog.LastSequence))
                return true;
        }

        return false;
    }

    private bool DequeueRetired(out FileNumber number)
    {
        lock (_context.Gate)
            return _retired.TryDequeue(out number);
    }

    private SegmentWriter NewSegment()
    {
        FileNumber number = _catalog.NewNumber();
        string path = _context.PathOf(FileNames.CommitLog(number));
        IWritableFile file = _context.Files.Create(path);
        try
        {
            bool isAllocated = TryAllocate(file);
            var segment = new SegmentWriter(file, number);
            if (isAllocated && _context.Options.Durability == Durability.Group)
                segment.WriteZerosAhead(SegmentBytes);
            _context.Files.SyncDirectory(_context.Directory);
            return segment;
        }
        catch
        {
            file.Dispose();
            Forget(path);
            throw;
        }
    }

    /// <summary>
    /// Preallocates the segment if possible. Otherwise it grows on demand, and each write detects a full disk itself.
    /// </summary>
    private bool TryAllocate(IWritableFile file)
    {
        // An empty segment must not take the space of the flush that frees the previous one.
        if (_space.UnclaimedBytes < SegmentBytes + _context.Options.MemtableBytes)
            return false;
        try
        {
            file.Allocate(SegmentBytes);
            return true;
        }
        catch (DiskFullException)
        {
            file.SetLength(0);
            return false;
        }
    }

    private SegmentWriter Recycle(FileNumber old)
    {
        FileNumber number = _catalog.NewNumber();
        string path = _context.PathOf(FileNames.CommitLog(number));
        _context.Files.Rename(_context.PathOf(FileNames.CommitLog(old)), path);
        IWritableFile file = _context.Files.OpenWrite(path);
        try
        {
            var segment = new SegmentWriter(file, number);
            _context.Files.SyncDirectory(_context.Directory);
            return segment;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private void Forget(string path)
    {
        try
        {
            _context.Files.Delete(path);
        }
        catch (StorageIOException)
        {
            // The segment is empty, and the next start deletes it.
        }
    }
}
