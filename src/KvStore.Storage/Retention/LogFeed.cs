using KvStore.Storage.CommitLog;
using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Storage.Ingestion;
using KvStore.Storage.Iterators;
using KvStore.Storage.Manifests;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Retention;

/// <summary>
/// Gives a registered reader the writes after a checkpoint, in order. Thread-safe; calls block on the disk.
/// <para>Invariants:
/// 1. Only synced batches are read, because a crash lets the store reuse the numbers of the others.
/// 2. An ingested table directly follows its notice, in the same read.
/// 3. Nothing is skipped: a read that meets a gap or damage fails.</para>
/// </summary>
internal sealed class LogFeed(StoreContext context, TableCatalog catalog, CommitQueue commits, TableInstaller installer)
{
    private const int TablePartBytes = 256 << 10;

    /// <summary>Receives a batch. The parts of a table have the count 0, because they use no sequence numbers.</summary>
    internal delegate void Sink(ulong first, int count, ReadOnlySpan<byte> operations);

    internal LogRetention Retention => context.Retention;

    internal void MarkWith(ILogMarker marker) => commits.Marker = marker;

    internal void Register(string name, bool isDurable) => Retention.Register(name, catalog.LastSequence.Value, isDurable);

    /// <summary>A number that is not durable cannot have been read from this store, and is ignored.</summary>
    internal void Release(string name, ulong through) => Retention.Release(name, through <= commits.Durable.Value ? through : 0);

    /// <summary>Reads whole batches until it has reached a sequence number, a size, or the last synced batch.</summary>
    /// <returns>The last sequence number read. Null if the reader must discard this read, and take a new checkpoint.</returns>
    internal ulong? Read(string name, ulong after, ulong through, int maxBytes, Sink sink)
    {
        ulong durable = installer.BetweenTables(() => commits.Durable.Value);
        context.Health.ThrowIfFailed();
        if (after > durable || Retention.Find(name) is not { } reader || Retention.TablesFor(reader, after) is not { } tables)
            return null;
        through = Math.Min(through, durable);
        if (after >= through)
            return after;
        try
        {
            List<FileNumber> segments = ListSegments();
            Place? start = reader.Place is { } place && place.Last == after ? place : Search(segments, after);
            Place? end = start is null ? null : Copy(segments, start, through, maxBytes, tables, sink);
            reader.Place = end;
            return end?.Last;
        }
        catch (StorageException e)
            when (e is not StorageIOException { Operation: not "pread" } || !Retention.Serves(reader, after))
        {
            // An unreadable sector lasts, but a failure to open a file may not.
            return null;
        }
    }

    private Place? Copy(
        List<FileNumber> segments, Place start, ulong through, long room, Dictionary<ulong, LogRetention.KeptFile> tables,
        Sink sink)
    {
        ulong last = start.Last;
        foreach (FileNumber segment in segments.Where(segment => segment.Value >= start.Segment.Value))
        {
            using SegmentCursor? cursor = TryOpen(segment, segment == start.Segment ? start.Offset : CommitLogFormat.HeaderSize);
            while (cursor is not null && cursor.TryRead(out ulong first, out int count, out ReadOnlySpan<byte> operations))
            {
                if (first + (ulong)count <= last + 1)
                    continue;
                if (first != last + 1)
                    return null;

                // The log does not contain the image of a replacement.
                if (SkipRecord.Read(operations) is not null)
                    return null;
                sink(first, count, operations);
                last += (ulong)count;
                room -= CommitLogFormat.BatchHeaderSize + operations.Length;
                if (tables.TryGetValue(last, out LogRetention.KeptFile? table))
                    room -= CopyTable(table, sink);
                if (last >= through || room <= 0)
                    return new Place(last, segment, cursor.Offset);
            }
        }

        return null;
    }

    /// <summary>Returns the number of bytes copied.</summary>
    private long CopyTable(LogRetention.KeptFile file, Sink sink)
    {
        using TableReader table = TableReader.Open(context.Files, context.PathOf(file.Name), file.Table!.Value, cache: null);
        using InternalIterator entries = table.NewIterator(fillCache: false, sequential: true);
        var part = new WriteBatch();
        long bytes = 0;
        for (entries.SeekToFirst(); entries.Valid; part.Clear())
        {
            for (; entries.Valid && part.Bytes < TablePartBytes; entries.Next())
                part.Put(InternalKey.UserKey(entries.Key), entries.Value);
            sink(file.Through + 1, 0, part.Operations);
            bytes += part.Bytes;
        }

        return bytes;
    }

    /// <summary>Returns the start of the segment that has the next batch.</summary>
    private Place? Search(List<FileNumber> segments, ulong after)
    {
        foreach (FileNumber segment in Enumerable.Reverse(segments))
        {
            using SegmentCursor? cursor = TryOpen(segment, CommitLogFormat.HeaderSize);
            if (cursor is not null && cursor.TryRead(out ulong first, out _, out _) && first <= after + 1)
                return new Place(after, segment, CommitLogFormat.HeaderSize);
        }

        return null;
    }

    private List<FileNumber> ListSegments()
    {
        var segments = new List<FileNumber>();
        foreach (string name in context.Files.List(context.Directory))
        {
            if (FileNames.TryParse(name, out StoreFileKind kind, out FileNumber number) && kind == StoreFileKind.CommitLog)
                segments.Add(number);
        }

        return [.. segments.OrderBy(number => number.Value)];
    }

    /// <summary>Returns null for a segment that has been deleted since it was listed.</summary>
    private SegmentCursor? TryOpen(FileNumber segment, long offset)
    {
        string path = context.PathOf(FileNames.CommitLog(segment));
        try
        {
            return new SegmentCursor(context.Files.OpenRead(path), segment, offset);
        }
        catch (StorageIOException) when (!context.Files.Exists(path))
        {
            return null;
        }
    }

    /// <summary>A place in the log at or before the batch that follows the sequence number <c>Last</c>.</summary>
    internal sealed record Place(ulong Last, FileNumber Segment, long Offset);
}
