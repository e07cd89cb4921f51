using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Journals;

/// <summary>Sends the changes of one run of an import. Each may be repeated. Thread-safe.</summary>
internal sealed class ImportRequests(ClusterJournal journal, long run)
{
    private static readonly BatchSize FullRequest = new(Count: SortedRequest.MaxRows);

    private readonly ulong _source = (ulong)Random.Shared.NextInt64();
    private readonly Dictionary<BucketKey, Task> _lastStores = [];
    private ulong _uploads;

    /// <summary>Shuts out earlier runs, and returns the number of events in the journal.</summary>
    public async Task<long> FenceAndCount()
    {
        var counts = await Task.WhenAll(journal.Slices.Select(async slice =>
        {
            while (true)
            {
                if (await Send(new ImportEvents(slice, run, [])) is (var events, IsCounted: true))
                    return (Partition: journal.PartitionOf(slice.Key), Events: events);
            }
        }));
        return counts.DistinctBy(count => count.Partition).Sum(count => count.Events);
    }

    /// <summary>Shuts out this run too, and makes appends continue above an ordering.</summary>
    public Task Seal(long lastOrdering) =>
        journal.ForEach(journal.Slices, slice => Send(new ImportEvents(slice, run + 1, [], lastOrdering)));

    /// <summary>A slice gets its requests in order, because an event below its id's head costs a read.</summary>
    public Task Store(IEnumerable<ImportedEntity> entities)
    {
        lock (_lastStores)
        {
            foreach (var slice in entities.GroupBy(entity => journal.Reader.SliceOf(entity.Id)))
                _lastStores[slice.Key] = After(_lastStores.GetValueOrDefault(slice.Key, Task.CompletedTask), slice);
            return Task.WhenAll(_lastStores.Values);
        }

        async Task After(Task previous, IGrouping<BucketKey, ImportedEntity> slice)
        {
            await previous;
            foreach (var page in slice.Chunk(SortedRequest.MaxRows)) await Send(new ImportEvents(slice.Key, run, page));
        }
    }

    /// <summary>The indexes of one partition share requests, because an application may have a tag for each entity.</summary>
    public Task Index(List<ImportedEvent> events)
    {
        var all = new List<IndexEntry>(events.Count);
        var tags = new Dictionary<Key, List<IndexEntry>>();
        foreach (var (id, ordering, stored) in events)
        {
            var bytes = stored.Payload.Length;
            foreach (var tag in stored.Tags) bytes += tag.Length;
            all.Add(new IndexEntry(id, stored.SequenceNr, bytes) { Offset = ordering });
            foreach (var tag in stored.Tags)
            {
                if (!tags.TryGetValue(tag, out var entries)) tags[tag] = entries = [];
                entries.Add(all[^1]);
            }
        }
        var indexes = tags.Select(tag => (Index: JournalKeys.Tag(tag.Key), Entries: tag.Value)).ToList();
        if (journal.Layout.IndexesAll) indexes.Add((JournalKeys.AllEvents, all));
        var requests = indexes
            .SelectMany(one => PagesOf(one.Entries).Select(page => (one.Index, Entries: page)))
            .GroupBy(one => journal.PartitionOf(one.Index))
            .SelectMany(partition => partition.Batches(one => new BatchSize(one.Entries.Count, Bytes: 0), FullRequest))
            .Select(batch => new ImportEntries(new BucketKey(journal.Bucket, batch[0].Index), batch));
        return journal.ForEach(requests, request => journal.Send(request));
    }

    public async Task Delete(Key id, long to)
    {
        var request = new DeleteEvents(journal.Reader.SliceOf(id), journal.Layout.IndexesAll, id, to);
        while (true)
        {
            var outcome = DeleteEvents.ReadReply(await journal.Send(request));
            if (outcome == DeleteOutcome.Complete) break;
            if (outcome == DeleteOutcome.IndexBehind)
                throw new TransferAbortedException("An index of the journal is behind. kv status lists the nodes that are down.");
        }
    }

    public Task Delete(SnapshotKey key) => journal.Send(new RemoveSnapshots(
        journal.Reader.SliceOf(key.Id), key.Id, new SnapshotCriteria(key.SequenceNr, key.SequenceNr, 0, key.Timestamp)));

    /// <summary>An id has one upload at a time.</summary>
    public async Task Store(SnapshotKey key, ReadOnlyMemory<byte> value)
    {
        const int size = SnapshotHeader.PartBytes;
        var upload = new UniqueId(_source, Interlocked.Increment(ref _uploads));
        var header = new SnapshotHeader(key.SequenceNr, key.Timestamp, upload, (value.Length - 1) / size + 1);
        for (var part = 0; part < header.Parts; part++)
        {
            var bytes = value.Slice(part * size, Math.Min(size, value.Length - part * size));
            var request = new PutSnapshotPart(journal.Reader.SliceOf(key.Id), key.Id, header, part, bytes);
            if (!PutSnapshotPart.ReadReply(await journal.Send(request)))
                throw new TransferAbortedException($"Another program has changed the snapshots of {SqlValues.Quote(key.Id)}.");
        }
    }

    private static IEnumerable<List<IndexEntry>> PagesOf(List<IndexEntry> entries)
    {
        for (var start = 0; start < entries.Count; start += SortedRequest.MaxRows)
            yield return entries.GetRange(start, Math.Min(SortedRequest.MaxRows, entries.Count - start));
    }

    private async Task<(long Events, bool IsCounted)> Send(ImportEvents request) =>
        ImportEvents.ReadReply(await journal.Send(request)) ?? throw ClusterJournal.Superseded();
}
