using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Client.Journals;

/// <summary>
/// Reads a journal as it is stored, for the plugins and the tools. It deserializes nothing. Thread-safe.
/// <para>Invariant: it sends only reads, so it never fences an actor.</para>
/// </summary>
/// <param name="bucket">The journal's bucket.</param>
/// <param name="layout">Its layout.</param>
/// <param name="send">Returns the reply to a request, or throws.</param>
internal sealed class JournalReader(BucketName bucket, JournalLayout layout, Func<SortedRequest, Task<ReadOnlyMemory<byte>>> send)
{
    private const int PageChunks = 512;

    private static readonly byte[] AfterChunks = [JournalKeys.ChunkArea + 1];

    private readonly BucketKey[] _slices =
        [.. Enumerable.Range(0, layout.Slices).Select(slice => new BucketKey(bucket, JournalKeys.Slice(slice)))];

    public BucketName Bucket => bucket;

    public JournalLayout Layout => layout;

    public BucketKey Slice(int number) => _slices[number];

    public BucketKey SliceOf(Key id) => _slices[layout.SliceOf(id.Span)];

    public async Task<byte[]?[]> Get(BucketKey partitionKey, params byte[][] sortKeys) =>
        GetRows.ReadReply(await send(new GetRows(partitionKey, sortKeys)));

    public async Task<RangePage> Range(ReadRange request) => ReadRange.ReadReply(await send(request));

    /// <summary>Returns the head of an id, and the tombstone of its last purge. Each is the default if there is none.</summary>
    public async Task<(JournalHead Head, JournalHead Tombstone)> Heads(Key id)
    {
        var rows = await Get(SliceOf(id), JournalKeys.Head(id), JournalKeys.Tombstone(id));
        return (JournalHead.Decode(rows[0]), JournalHead.Decode(rows[1]));
    }

    /// <summary>Reads a page of the events between two sequence numbers, and the id's highest number.</summary>
    /// <param name="id">The persistence id.</param>
    /// <param name="from">The first sequence number.</param>
    /// <param name="to">The last one.</param>
    /// <param name="limit">The maximum number of events.</param>
    /// <param name="waits">Whether to wait a short time for an event if there is none.</param>
    public async Task<(List<JournalEvent> Events, bool HasMore, long Highest)> Events(
        Key id, long from, long to, long limit, bool waits = false)
    {
        var page = await Range(new ReadRange(
            SliceOf(id), JournalKeys.Event(id, Math.Max(from, 0)), JournalKeys.AfterEvent(id, Math.Max(to, 0)), Descending: false,
            (int)Math.Min(limit, int.MaxValue))
        {
            Counter = JournalKeys.Head(id),
            Waits = waits,
        });
        return (
            page.Rows.ConvertAll(row => JournalEvent.Decode(JournalKeys.NumberOf(row.Key), row.Value, out _)), page.HasMore,
            JournalHead.Decode(page.Counter).Highest);
    }

    /// <summary>Reads a page of the headers of an id's snapshots, oldest first, and whether it has an upload.</summary>
    public async Task<(List<SnapshotHeader> Headers, bool HasMore, bool HasUpload)> Snapshots(Key id, long from, int limit)
    {
        var first = JournalKeys.Snapshot(id, (ulong)from);
        var end = JournalKeys.Snapshot(id, ulong.MaxValue);
        var page = await Range(
            new ReadRange(SliceOf(id), first, end, Descending: false, limit) { Counter = JournalKeys.Upload(id) });
        return (page.Rows.ConvertAll(row => SnapshotHeader.Decode(row.Value)), page.HasMore, !page.Counter.IsEmpty);
    }

    /// <summary>Returns null if the snapshot has been deleted or replaced.</summary>
    public async Task<byte[]?> SnapshotPart(Key id, SnapshotHeader header, int part) =>
        (await Get(SliceOf(id), JournalKeys.SnapshotPart(id, header.Upload, part)))[0];

    /// <summary>Returns all parts, of which the caller may have the first; null if the snapshot is gone.</summary>
    public async Task<ReadOnlyMemory<byte>?> Snapshot(Key id, SnapshotHeader header, ReadOnlyMemory<byte> first = default)
    {
        if (first.IsEmpty && (first = await SnapshotPart(id, header, 0)).IsEmpty) return null;
        if (header.Parts == 1) return first;
        var bytes = new byte[header.Parts * SnapshotHeader.PartBytes];
        var length = first.Length;
        first.CopyTo(bytes);
        for (var part = 1; part < header.Parts; part++)
        {
            if (await SnapshotPart(id, header, part) is not { } next) return null;
            next.CopyTo(bytes, length);
            length += next.Length;
        }
        return bytes.AsMemory(0, length);
    }

    /// <summary>Waits until an index lists every confirmed event. A write is confirmed without it if the index is slow.</summary>
    public async Task AwaitIndex(Key index) => await Task.WhenAll(_slices.Select(slice => send(new AwaitOutbox(slice, index))));

    public async Task<IssuedOffsets> Offsets(Key index) =>
        IssuedOffsets.Decode((await Get(new BucketKey(bucket, index), JournalKeys.Counter))[0]);

    public async Task<long> LastOffset(Key index) => (await Offsets(index)).Last;

    /// <summary>Returns the offset that a number of entries follow. Deleted events have left holes, so it has to count.</summary>
    public async Task<long> OffsetBeforeLast(Key index, int count)
    {
        var request = new ReadRange(
            new BucketKey(bucket, index), JournalKeys.Chunk(0), AfterChunks, Descending: true, Math.Min(count, PageChunks));
        while (true)
        {
            var page = await Range(request);
            foreach (var entries in page.Rows.Select(EntriesOf))
            {
                if (count <= entries.Count) return entries[^count].Entry.Offset - 1;
                count -= entries.Count;
            }
            if (!page.HasMore) return 0;
            request = request with { To = page.Rows[^1].Key };
        }
    }

    /// <summary>Reads a page of the entries after an offset, the offset that it has reached, and the index's last one.</summary>
    public async Task<(List<ListedEvent> Entries, long Reached, long LastOffset)> Entries(
        Key index, long after, bool waits = false, int chunks = PageChunks)
    {
        var page = await Range(
            new ReadRange(new BucketKey(bucket, index), JournalKeys.Chunk(after + 1), AfterChunks, Descending: false, chunks)
            {
                Counter = JournalKeys.Counter,
                Waits = waits,
            });
        var last = JournalKeys.ReadCounter(page.Counter);
        return (
            [.. page.Rows.SelectMany(EntriesOf).Where(listed => listed.Entry.Offset > after)],
            Math.Max(after, page.HasMore ? JournalKeys.NumberOf(page.Rows[^1].Key) : last), last);
    }

    /// <summary>Takes a page of entries from a queue, and returns their events in the order of the offsets.</summary>
    public async Task<List<(IndexEntry Entry, JournalEvent Event)>> Fetch(
        Key index, Queue<ListedEvent> entries, int maxEvents = 2048, int maxBytes = 4 << 20)
    {
        var page = new List<ListedEvent>();
        var bytes = 0L;
        while (page.Count < maxEvents && bytes < maxBytes && entries.TryDequeue(out var next))
        {
            page.Add(next);
            bytes += next.Entry.Bytes;
        }
        var fetched = await Task.WhenAll(
            page.GroupBy(listed => listed.Slice).Select(ofSlice => FetchFrom(index, ofSlice.Key, [.. ofSlice])));
        return [.. fetched.SelectMany(events => events).OrderBy(found => found.Entry.Offset)];
    }

    private List<ListedEvent> EntriesOf(Row row)
    {
        var chunk = IndexChunk.Decode(row.Value, JournalKeys.NumberOf(row.Key));
        return chunk.Entries.ConvertAll(entry => new ListedEvent(chunk.SliceOf(entry, layout), chunk.NumberOf(entry), entry));
    }

    /// <summary>
    /// An entry without an event belongs to one that has just been deleted, or that a rewind has lost. A later event may then
    /// have the same sequence number, but not the same chunk.
    /// </summary>
    private async Task<List<(IndexEntry Entry, JournalEvent Event)>> FetchFrom(Key index, int slice, ListedEvent[] entries)
    {
        var listsIds = index == JournalKeys.PersistenceIds;
        var found = new List<(IndexEntry, JournalEvent)>(entries.Length);
        var keys = Array.ConvertAll(
            entries, one => listsIds ? JournalKeys.Head(one.Entry.Id) : JournalKeys.Event(one.Entry.Id, one.Entry.SequenceNr));
        foreach (var (listed, row) in entries.Zip(await Get(_slices[slice], keys)))
        {
            if (row is null) continue;
            var chunk = listsIds ? JournalHead.Decode(row).FirstChunk : 0;
            var stored = listsIds ? default : JournalEvent.Decode(listed.Entry.SequenceNr, row, out chunk);
            if (chunk == listed.Chunk) found.Add((listed.Entry, stored));
        }
        return found;
    }
}

/// <summary>An entry of an index, and where its event is.</summary>
internal readonly record struct ListedEvent(int Slice, long Chunk, IndexEntry Entry);
