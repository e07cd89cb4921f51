using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Commits;

/// <summary>
/// Recovers a store's directory at startup: reads the manifest, replays the commit log into memtables, and seals the log.
/// <para>Invariants:
/// 1. Nothing is changed until everything has been read and validated.
/// 2. The recovered writes are an in-order prefix of all writes, including every write acknowledged as durable.
/// 3. When recovery returns, everything that it found is durable. A crash during recovery does not change the result.</para>
/// <para>The invariants depend on what the disk returns, so they are not asserted. <c>CrashPointSpec</c> checks them for a crash
/// after each change to a file, also during recovery. <c>FaultSpec</c> fails each call, and <c>BitFlipSpec</c> damages each
/// file.</para>
/// </summary>
internal sealed class Recovery(StoreContext context) : IDisposable
{
    private const int ManySegments = 16;
    private readonly List<MemTable> _memtables = [];
    private readonly List<FileNumber> _keptLogs = [];
    private readonly SortedLoad _load = new();

    /// <summary>
    /// The sequence number expected of the next batch; null before the first. The first batch may already be in a table, because
    /// the memtables of a recovery do not end at segment boundaries.
    /// </summary>
    private SequenceNumber? _next;

    /// <summary>The recovered catalog, whose manifest is the current one.</summary>
    internal TableCatalog Catalog { get; private set; } = null!;

    /// <summary>Segments whose entries are in the rebuilt memtables only.</summary>
    internal List<FileNumber> KeptLogs => _keptLogs;

    internal SequenceNumber LastSequence { get; private set; }

    /// <summary>Whether many short runs of the store have left the log as many small segments.</summary>
    internal bool HasManySegments => _keptLogs.Count >= ManySegments;

    /// <summary>Splits the memtables into those to flush and the one that takes further writes.</summary>
    internal (List<MemTable> Full, MemTable Active) Divide(FileNumber newLog)
    {
        // Each start adds a segment, and only a flush retires any. A store that is opened for a few writes at a time would
        // collect them until its memtable is full, and read them all at each start.
        bool continuesLast = _memtables.Count > 0 && !HasManySegments;
        if (continuesLast && _memtables[^1].UsedBytes < context.Options.MemtableBytes / 2)
            return (_memtables[..^1], _memtables[^1]);
        return ([.. _memtables], new MemTable(context.Arenas, newLog, context.Options.MemtableBytes));
    }

    internal void Run()
    {
        IReadOnlyList<string> names = context.Files.List(context.Directory);
        FileNumber? current = ManifestReader.ReadCurrent(context.Files, context.Directory);
        ManifestState state;
        if (current is { } number)
            state = ManifestReader.Read(context.Files, context.Directory, number);
        else
            state = NewStore(names);
        CheckTables(state);

        // A new store may find the reader files of a deleted one, whose positions mean nothing in its log.
        if (current is not null)
            context.Retention.LoadReaders(names);
        LastSequence = state.LastSequence;
        List<LogScan> logs = ReadLogs(names, state);
        if (state.IsTorn)
            CheckNoFlushIsLost(names, state, current!.Value);

        // The tail is reported before it is removed. If the opening failed in between, the next one would find a clean end, and
        // the owner would never learn that writes may be missing.
        if (logs.Find(log => log.Dropped || log.Ending == SegmentEnd.Torn) is { } torn)
        {
            string path = context.PathOf(FileNames.CommitLog(torn.Number));
            context.Options.OnDiscardedTail?.Invoke($"{path} from offset {(torn.Dropped ? 0 : torn.End)}");
        }

        Catalog = new TableCatalog(context, state);
        SealLogs(logs, rewrite: names.Contains(FileNames.Unsynced));

        // The manifest knows only the numbers that were in use at its last edit. If that of a later segment were allocated
        // again, a new segment would overwrite recovered writes, or be replayed before them.
        foreach (string name in names)
        {
            if (FileNames.TryParse(name, out _, out FileNumber used))
                Catalog.Skip(used);
        }

        context.Retention.Recover(names, state.Tables);

        // The old manifest is among the orphans. If it were deleted first, a crash would leave CURRENT naming a missing file.
        Catalog.BeginManifest();
        DeleteOrphans(names, state);

        // The marker goes last. After a crash before the rewritten log is synced, the next recovery must rewrite it again.
        if (names.Contains(FileNames.Unsynced))
            context.Files.Delete(context.PathOf(FileNames.Unsynced));
    }

    /// <summary>Releases what no store has taken over, because the opening has failed.</summary>
    internal void Abandon()
    {
        _memtables.ForEach(memtable => memtable.Release());
        Catalog?.Dispose();
    }

    public void Dispose() => _load.Dispose();

    private ManifestState NewStore(IReadOnlyList<string> names)
    {
        // CURRENT is lost. If the directory counted as a new store, all its tables would be deleted as orphans.
        string? stray = names.FirstOrDefault(name => FileNames.TryParse(name, out StoreFileKind kind, out _)
            && kind is StoreFileKind.CommitLog or StoreFileKind.Table);
        if (stray is not null)
            throw new CorruptionException(
                context.PathOf(FileNames.Current), 0, $"it is missing, but the directory holds {stray}");
        if (!context.Options.CreateIfMissing)
            throw new StoreMissingException(context.Directory);
        return new ManifestState(TableSet.Empty, new FileNumber(1), SequenceNumber.Zero, new FileNumber(0));
    }

    private void CheckTables(ManifestState state)
    {
        // A directory is copied incompletely. Without this check the store would open and accept writes, and the loss would show
        // only when a read or a compaction needs that table.
        foreach (TableInfo table in state.Tables.All)
        {
            string path = context.PathOf(FileNames.Table(table.Number));
            if (!context.Files.Exists(path))
                throw new CorruptionException(path, 0, "the manifest lists it, but it does not exist");
            using IRandomAccessFile file = context.Files.OpenRead(path);
            if (file.Length != table.FileSize)
                throw new CorruptionException(
                    path, Math.Min(file.Length, table.FileSize), $"it has {file.Length} bytes instead of {table.FileSize}");
        }
    }

    /// <summary>
    /// A flush keeps its log until its edit is durable. So if an unlisted table has writes that the log lacks, the last edit was
    /// complete, and has been damaged since.
    /// </summary>
    private void CheckNoFlushIsLost(IReadOnlyList<string> names, ManifestState state, FileNumber manifest)
    {
        // A crash between writing a table and syncing its edit also leaves an unlisted table. The flush has not retired its
        // segments then, so nothing is lost.
        if (names.Contains(FileNames.CommitLog(state.FirstLog)))
            return;

        // A flush completes, its segments are deleted, and its edit is damaged later. If the edit counted as torn, the table
        // would be deleted as an orphan, with the only copy of acknowledged writes.
        foreach (string name in names.Except(state.Tables.All.Select(table => FileNames.Table(table.Number))))
        {
            if (!FileNames.TryParse(name, out StoreFileKind kind, out FileNumber number) || kind != StoreFileKind.Table)
                continue;
            if (LargestSequenceOf(name, number) > LastSequence)
                throw new CorruptionException(
                    context.PathOf(FileNames.Manifest(manifest)), 0, $"its last edit, which adds {name}, is unreadable");
        }
    }

    /// <summary>Returns zero for a table that was never finished.</summary>
    private SequenceNumber LargestSequenceOf(string name, FileNumber number)
    {
        try
        {
            using var file = new TableFile(context.Files.OpenRead(context.PathOf(name)), number, cache: null);
            return new SequenceNumber(TableMetadata.ReadProperties(file, TableMetadata.ReadFooter(file)).LargestSequence);
        }
        catch (StorageException e) when (e is not StorageIOException)
        {
            return SequenceNumber.Zero;
        }
    }

    private List<LogScan> ReadLogs(IReadOnlyList<string> names, ManifestState state)
    {
        var numbers = new List<FileNumber>();
        foreach (string name in names)
        {
            if (!FileNames.TryParse(name, out StoreFileKind kind, out FileNumber number) || kind != StoreFileKind.CommitLog)
                continue;

            // Earlier segments are in tables, and some of them may be deleted already. The holes would look like lost writes.
            if (number.Value >= state.FirstLog.Value)
                numbers.Add(number);
        }

        var scans = new List<LogScan>();
        LogScan? gap = null;
        foreach (FileNumber number in numbers.OrderBy(number => number.Value))
        {
            LogScan scan = ReadLog(number, drop: gap is not null);
            scans.Add(scan);
            if (gap is null && scan.Dropped)
                gap = scan;

            // A segment is synced, and is later deleted or damaged. No power failure explains that gap, and dropping what follows
            // it would silently discard acknowledged writes.
            if (gap is not null && scan.EarlierAreDurable)
            {
                throw new CorruptionException(context.PathOf(FileNames.CommitLog(gap.Number)), CommitLogFormat.HeaderSize,
                    $"writes are missing between {LastSequence} and its first write, but segment {number} marks them as durable");
            }
        }

        return scans;
    }

    /// <summary>
    /// Replays a segment into memtables. If its sequence numbers do not continue the earlier ones, the writes in between were
    /// lost before they were durable, and this segment and all later ones are dropped.
    /// </summary>
    private LogScan ReadLog(FileNumber number, bool drop)
    {
        string path = context.PathOf(FileNames.CommitLog(number));
        using SegmentBytes bytes = SegmentBytes.Open(context.Files, path);
        var reader = new SegmentReader(bytes, number, path);
        bool isNeeded = false;
        while (true)
        {
            long at = reader.Offset;
            if (!reader.TryRead(out SequenceNumber first, out int count, out ReadOnlySpan<byte> operations))
                break;

            bool follows = _next is { } next ? first == next : first <= LastSequence + 1;
            if (!follows)
            {
                // A crash cuts a segment short, but leaves no gap between two of its valid records. Dropping the segment now
                // would also delete batches that have been replayed.
                if (isNeeded)
                    throw new CorruptionException(
                        path, at, $"its writes continue at {first}, but {LastSequence + 1} was expected");

                // The power fails when this segment has reached the disk, and the end of the previous one has not. Replaying it
                // would recover writes without those that preceded them.
                drop = true;
            }

            // The rest is still read, because one of its records may state that the missing writes were durable.
            if (drop)
                continue;
            _next = SkipRecord.NextAfter(first, count, operations);

            // A reader of the log also needs the batches that are in tables.
            if (context.Retention.HasReaders)
                isNeeded = true;

            // After an earlier recovery, a memtable ended within this segment, and was flushed. Replaying its batches would
            // store their entries twice. An empty batch, which only vouches for a sync, is skipped here too.
            if (_next <= LastSequence + 1)
                continue;
            Apply(bytes.Span, first, count, operations, number, path, at);
            isNeeded = true;
        }

        Load(bytes.Span);
        return new LogScan(number, reader.Offset, reader.End, isNeeded, reader.EarlierAreDurable) { Dropped = drop };
    }

    private void Apply(
        ReadOnlySpan<byte> segment, SequenceNumber first, int count, ReadOnlySpan<byte> operations, FileNumber log, string path,
        long at)
    {
        // A memtable begins only between two batches. If one half of a batch were flushed without the other, the next recovery
        // could neither skip that batch nor replay it.
        if (_memtables.Count == 0 || _memtables[^1].UsedBytes + _load.Bytes >= context.Options.MemtableBytes)
        {
            Load(segment);
            _memtables.Add(new MemTable(context.Arenas, log, context.Options.MemtableBytes));
        }

        if (SkipRecord.Read(operations) is { } through)
        {
            _memtables[^1].Skip(through);
            LastSequence = through;
            return;
        }

        for (int i = 0; i < count; i++)
        {
            if (!Operations.TryRead(ref operations, out ValueKind kind, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value))
                throw new CorruptionException(path, at, "a batch does not match its count, although its checksum is valid");
            if (kind == ValueKind.RangeDelete)
                _memtables[^1].Add(first + (ulong)i, kind, key, value);
            else
                _load.Add(first + (ulong)i, kind, segment, segment.RangeOf(key), segment.RangeOf(value));
            if (_load.IsFull)
                Load(segment);
        }

        LastSequence = first + (ulong)(count - 1);
    }

    /// <summary>
    /// Moves the buffered entries into the newest memtable. Must run before a new memtable starts, and before the segment's bytes
    /// are freed.
    /// </summary>
    private void Load(ReadOnlySpan<byte> segment)
    {
        if (_load.Count > 0)
            _memtables[^1].Take(_load, segment);
    }

    /// <summary>
    /// Truncates each torn tail, appends an end record and syncs it. Deletes dropped and empty segments, newest first, so that a
    /// crash in between leaves a state that the next recovery treats in the same way.
    /// </summary>
    /// <param name="logs">The scanned segments.</param>
    /// <param name="rewrite">Whether a sync has failed. The data may then be only in the page cache, where another sync would
    /// skip it.</param>
    private void SealLogs(List<LogScan> logs, bool rewrite)
    {
        // New writes reuse the sequence numbers of a dropped segment, so a power failure must not bring it back. Beginning the
        // manifest syncs the directory before the first of them.
        foreach (LogScan log in Enumerable.Reverse(logs).Where(log => log.Dropped || !log.HasBatches))
            context.Files.Delete(context.PathOf(FileNames.CommitLog(log.Number)));

        foreach (LogScan log in logs.Where(log => !log.Dropped && log.HasBatches))
        {
            _keptLogs.Add(log.Number);
            string path = context.PathOf(FileNames.CommitLog(log.Number));
            using IWritableFile file = context.Files.OpenWrite(path);

            // A sync fails, and the kernel marks the pages as written. This recovery reads them from the page cache, and its own
            // sync succeeds without writing them. They would count as durable, and be gone after a power failure.
            if (rewrite)
                Rewrite(path, file, log.End);
            using var segment = new SegmentWriter(file, log.Number, log.End);

            // Otherwise each later start would find the same torn tail, and report a loss again.
            if (log.Ending != SegmentEnd.Finished)
            {
                segment.Trim();
                segment.AppendEnd();
            }
            else if (context.Retention.HasReaders)
            {
                // The segment is kept until a backup has read it. Otherwise each restart would keep its preallocated space too.
                segment.Trim();
            }

            // The process crashed, so even a finished segment may be only in the page cache. Its writes now become visible, and
            // the next segment states that they are durable. A power failure must not take them back.
            segment.Sync();
        }
    }

    private void Rewrite(string path, IWritableFile file, long end)
    {
        using IRandomAccessFile read = context.Files.OpenRead(path);
        var buffer = new byte[1 << 20];
        for (long offset = 0; offset < end;)
        {
            int length = read.Read(offset, buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - offset)));
            if (length == 0)
                throw new CorruptionException(path, offset, "it has become shorter while it was read");
            file.WriteAt(offset, buffer.AsSpan(0, length));
            offset += length;
        }
    }

    private void DeleteOrphans(IReadOnlyList<string> names, ManifestState state)
    {
        HashSet<FileNumber> live = [.. state.Tables.All.Select(table => table.Number)];
        foreach (string name in names)
        {
            if (!FileNames.TryParse(name, out StoreFileKind kind, out FileNumber number))
                continue;
            bool orphan = kind switch
            {
                StoreFileKind.Table => !live.Contains(number),
                StoreFileKind.Manifest => number != Catalog.ManifestNumber,
                StoreFileKind.CommitLog => number.Value < state.FirstLog.Value,
                StoreFileKind.Temporary => true,
                _ => false,
            };
            if (!orphan)
                continue;
            if (kind == StoreFileKind.CommitLog)
            {
                // A segment is flushed before a backup has read it, and the store restarts. Deleting it would leave a gap in
                // that backup.
                bool isKept = context.Retention.TryKeep(number, state.LastSequence);
                if (isKept)
                    continue;
            }

            if (context.Files.Exists(context.PathOf(name)))
                context.Files.Delete(context.PathOf(name));
        }
    }

    private sealed record LogScan(FileNumber Number, long End, SegmentEnd Ending, bool HasBatches, bool EarlierAreDurable)
    {
        internal bool Dropped { get; set; }
    }
}
