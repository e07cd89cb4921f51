using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Journals;

/// <summary>Collects the entries of one slice's events for each index that lists them. Not thread-safe.</summary>
internal sealed class IndexUpdates(int slice, bool indexesAll, bool mayRepeat = false)
{
    private readonly OrderedDictionary<Key, List<IndexChunk>> _indexes = [];

    public IReadOnlyDictionary<Key, List<IndexChunk>> ByIndex => _indexes;

    /// <summary>The indexes that list an event.</summary>
    public static IEnumerable<Key> IndexesOf(JournalEvent stored, bool indexesAll) =>
        stored.Tags.Distinct().Select(JournalKeys.Tag).Concat(indexesAll ? [JournalKeys.AllEvents] : []);

    public void AddEvent(long chunk, Key id, JournalEvent stored, int bytes)
    {
        var entry = new IndexEntry(id, stored.SequenceNr, bytes);
        if (stored.Tags is not [])
        {
            foreach (var index in IndexesOf(stored, indexesAll)) Add(index, chunk, entry);
        }
        else if (indexesAll) Add(JournalKeys.AllEvents, chunk, entry);
    }

    /// <summary>The entries of one chunk must be added consecutively, unless they may repeat.</summary>
    public void Add(Key index, long chunk, IndexEntry entry)
    {
        if (!_indexes.TryGetValue(index, out var chunks)) _indexes[index] = chunks = [];
        if (chunks.Count == 0 || chunks[^1].Number != chunk) chunks.Add(new IndexChunk(slice, chunk, []));
        chunks[^1].Entries.Add(entry);
    }

    /// <summary>
    /// Applies the changes of the indexes in this partition, and puts the others into the outbox. Returns a hold for the reply,
    /// so that the order of the indexes agrees with the order in which writes are confirmed.
    /// </summary>
    public ReplyHold? Send(BatchContext batch, BucketRows bucket, bool removes)
    {
        var marks = new List<OutboxMark>();
        var floorKey = bucket.Sorted(JournalKeys.Slice(slice), JournalKeys.OffsetFloor);
        var floor = _indexes.Count > 0 && batch.Rows.TryGet(floorKey, out var stored) ? JournalKeys.ReadCounter(stored) : 0;
        foreach (var (index, chunks) in _indexes)
        {
            var change = new IndexChange(bucket.Sorted(index, []), chunks, removes, floor) { MayRepeat = mayRepeat };
            var destination = batch.Ring.PartitionOf(bucket.Bucket.TokenOf(index));
            if (destination == batch.Partition) change.Apply(batch);
            else marks.Add(batch.Outbox.Add(destination, change));
        }
        return marks.Count == 0 ? null : new ReplyHold.UntilDelivered(marks, IsRequired: false);
    }
}
