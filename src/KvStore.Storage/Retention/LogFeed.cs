using KvStore.Storage.CommitLog;
using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Storage.Ingestion;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Retention;

/// <summary>
/// Gives a registered reader the writes after a checkpoint, in order. Thread-safe; calls block on the disk.
/// <para>Invariants:
/// 1. Only synced batches are read, because a crash lets the store reuse the numbers of the others.
/// 2. Nothing is omitted: a read that meets a gap or damage fails.</para>
/// <para>They depend on what the disk returns, so they are not asserted. <c>LogRetentionSpec</c> checks them.</para>
/// </summary>
internal sealed class LogFeed(StoreContext context, TableCatalog catalog, CommitQueue commits, TableInstaller installer)
{
    internal LogRetention Retention => context.Retention;

    internal void MarkWith(ILogMarker marker) => commits.Marker = marker;

    internal void Register(string name, bool isDurable) => Retention.Register(name, catalog.LastSequence.Value, isDurable);

    /// <summary>A number that is not durable cannot have been read from this store, and is ignored.</summary>
    internal void Release(string name, ulong through) => Retention.Release(name, through <= commits.Durable.Value ? through : 0);

    /// <summary>Reads whole batches and parts of images, until a sequence number, a size, or the last synced batch.</summary>
    /// <returns>The last sequence number read. Null if the reader must discard this read, and take a new checkpoint.</returns>
    internal ulong? Read(string name, LogRead read, ILogSink sink)
    {
        ulong durable = installer.BetweenTables(() => commits.Durable.Value);
        context.Health.ThrowIfFailed();
        ulong after = read.After;
        if (after > durable || Retention.Find(name) is not { } reader || Retention.BypassesFor(reader, after) is not { } kept)
            return null;
        read = read with { Through = Math.Min(read.Through, durable) };
        if (after >= read.Through)
            return after;
        try
        {
            List<FileNumber> segments = ListSegments();
            Place? start = reader.Place is { } place && place.Last == after ? place : Search(segments, after);
            Place? end = start is null ? null : Copy(segments, start, new LogCopy(context, reader, read, kept, sink));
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

    private Place? Copy(List<FileNumber> segments, Place start, LogCopy copy)
    {
        foreach (FileNumber segment in segments.Where(segment => segment.Value >= start.Segment.Value))
        {
            long offset = segment == start.Segment ? start.Offset : CommitLogFormat.HeaderSize;
            using SegmentCursor? cursor = TryOpen(segment, offset);
            while (cursor is not null && cursor.TryRead(out ulong first, out int count, out ReadOnlySpan<byte> operations))
            {
                if (!copy.TryAdd(first, count, operations))
                    return null;

                // The read may have ended within this record's image.
                if (copy.IsDone)
                    return new Place(copy.Last, segment, copy.Last < first ? offset : cursor.Offset);
                offset = cursor.Offset;
            }
        }

        return null;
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

/// <summary>Receives what a <see cref="LogFeed"/> reads, in order. Bytes are valid only during the call.</summary>
internal interface ILogSink
{
    /// <summary>A skip has no operations. The parts of an ingested table have the count 0.</summary>
    void OnBatch(ulong first, ulong count, ReadOnlySpan<byte> operations);

    /// <summary>The parts of an image directly precede the record of its replace, which begins at <c>first</c>.</summary>
    void OnImagePart(ulong first, ImagePart part);
}

/// <summary>The part of the commit log that a reader asks for.</summary>
/// <param name="After">The last sequence number that the reader has.</param>
/// <param name="Through">The read ends with the batch that has this number.</param>
/// <param name="MaxBytes">It also ends once it has this size.</param>
/// <param name="ImageOffset">How many bytes the reader has of the image that follows <c>After</c>. Null if it knows neither
/// images nor skips.</param>
internal readonly record struct LogRead(ulong After, ulong Through, int MaxBytes, long? ImageOffset);
