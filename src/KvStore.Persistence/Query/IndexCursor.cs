using Akka.Persistence.Query;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;
using KvStore.Persistence.Storage;

namespace KvStore.Persistence.Query;

/// <summary>Reads an index in the order of its offsets, and fetches its events from their slices.</summary>
internal sealed class IndexCursor(OpenJournal journal, Key index, Offset? start, bool isLive) : ICursor
{
    private const int PageChunks = 512, PageEvents = 2048, PageBytes = 4 << 20;

    private static readonly byte[] AfterChunks = [JournalKeys.ChunkArea + 1];

    private readonly BucketKey _index = new(journal.Store.Bucket, index);
    private readonly Queue<Listed> _unfetched = new();

    /// <summary>The offset up to which the index has been read; null before the first read.</summary>
    private long? _position;

    /// <summary>The last offset of a current query.</summary>
    private long _end = long.MaxValue;

    public bool IsAtEnd => _position >= _end && _unfetched.Count == 0;

    public async Task<List<FoundEvent>> Next()
    {
        _position ??= await Begin();
        if (_unfetched.Count == 0) await ReadIndex(_position.Value);
        var (page, bytes) = (new List<Listed>(), 0L);
        while (page.Count < PageEvents && bytes < PageBytes && _unfetched.TryDequeue(out var next))
        {
            page.Add(next);
            bytes += next.Entry.Bytes;
        }
        var fetched = await Task.WhenAll(
            page.GroupBy(listed => listed.Slice).Select(entries => Fetch(entries.Key, [.. entries])));
        return [.. fetched.SelectMany(events => events).OrderBy(found => found.Offset)];
    }

    private static List<Listed> EntriesOf(Core.Rows.Row row)
    {
        var chunk = IndexChunk.Decode(row.Value, JournalKeys.NumberOf(row.Key));
        return chunk.Entries.ConvertAll(entry => new Listed(chunk.Slice, chunk.Number, entry));
    }

    /// <summary>Returns the offset after which the query begins.</summary>
    private async Task<long> Begin()
    {
        if (index == JournalKeys.AllEvents && !journal.Layout.IndexesAll)
            throw new KvException(
                $"The journal in bucket '{_index.Bucket}' was created with all-events = off, so it has no such query. "
                + "Query by tag.");
        if (!isLive || start is FromEnd) await AwaitSlices();
        if (start is FromEnd last) return await Before(last.Count);
        var offset = (start as Sequence)?.Value ?? 0;
        // The highest number is no saved position: it asks for nothing.
        if (offset is > 0 and < long.MaxValue) await RequireIssued(offset);
        return Math.Clamp(offset, 0, long.MaxValue - 1);
    }

    /// <summary>A write is confirmed without its index entries if the index is slow.</summary>
    private async Task AwaitSlices() => await Task.WhenAll(
        Enumerable.Range(0, journal.Layout.Slices).Select(slice => journal.Send(new AwaitOutbox(journal.Slice(slice), index))));

    private async Task RequireIssued(long offset)
    {
        if (offset <= await LastOffset()) return;
        // After a restore, an index without entries begins above the floor.
        if (offset <= JournalKeys.ReadCounter(await journal.Get(journal.Slice(0), JournalKeys.OffsetFloor))) return;
        // So does the next entry after a rewind, which may have lost the last ones.
        if ((await journal.Client.RequireRing(isFresh: true, CancellationToken.None)).Rewinds.Count > 0) return;
        await AwaitSlices();
        if (await LastOffset() is var last && offset > last)
            throw new KvException(
                $"The query starts after offset {offset}, but index {index} of the journal in bucket '{_index.Bucket}' ends at "
                + $"{last}, so it would skip new events. Nothing was read. The offset belongs to another journal or tag, or the "
                + "bucket was emptied. Restore the journal, or reset the saved offset.");
    }

    private async Task<long> LastOffset() => JournalKeys.ReadCounter(await journal.Get(_index, JournalKeys.Counter));

    /// <summary>Returns the offset that a number of entries follow. Deleted events have left holes, so it has to count.</summary>
    private async Task<long> Before(int count)
    {
        var request = new ReadRange(_index, JournalKeys.Chunk(0), AfterChunks, Descending: true, Math.Min(count, PageChunks));
        while (true)
        {
            var page = ReadRange.ReadReply(await journal.Send(request));
            foreach (var entries in page.Rows.Select(EntriesOf))
            {
                if (count <= entries.Count) return entries[^count].Entry.Offset - 1;
                count -= entries.Count;
            }
            if (!page.HasMore) return 0;
            request = request with { To = page.Rows[^1].Key };
        }
    }

    private async Task ReadIndex(long after)
    {
        var readAt = journal.Client.Now;
        var page = ReadRange.ReadReply(await journal.Send(
            new ReadRange(_index, JournalKeys.Chunk(after + 1), AfterChunks, Descending: false, PageChunks)
            {
                Counter = JournalKeys.Counter,
                Waits = isLive,
            }));
        var lastOffset = JournalKeys.ReadCounter(page.Counter);
        if (!isLive) _end = Math.Min(_end, lastOffset);
        foreach (var listed in page.Rows.SelectMany(EntriesOf))
        {
            if (listed.Entry.Offset > after && listed.Entry.Offset <= _end) _unfetched.Enqueue(listed);
        }
        _position = Math.Max(after, page.HasMore ? JournalKeys.NumberOf(page.Rows[^1].Key) : lastOffset);
        if (isLive && _position == after) await ICursor.Rest(journal.Client, readAt);
    }

    /// <summary>
    /// An entry without an event belongs to one that has just been deleted, or that a rewind has lost. A later event may then
    /// have the same sequence number, but not the same chunk.
    /// </summary>
    private async Task<List<FoundEvent>> Fetch(int slice, Listed[] entries)
    {
        var (listsIds, found) = (index == JournalKeys.PersistenceIds, new List<FoundEvent>(entries.Length));
        var keys = Array.ConvertAll(
            entries, one => listsIds ? JournalKeys.Head(one.Entry.Id) : JournalKeys.Event(one.Entry.Id, one.Entry.SequenceNr));
        foreach (var (listed, row) in entries.Zip(GetRows.ReadReply(await journal.Send(new GetRows(journal.Slice(slice), keys)))))
        {
            if (row is null) continue;
            var chunk = listsIds ? JournalHead.Decode(row).FirstChunk : 0;
            var stored = listsIds ? default : JournalEvent.Decode(listed.Entry.SequenceNr, row, out chunk);
            if (chunk == listed.Chunk) found.Add(new FoundEvent(listed.Entry.Offset, listed.Entry.Id, stored));
        }
        return found;
    }

    private readonly record struct Listed(int Slice, long Chunk, IndexEntry Entry);
}
