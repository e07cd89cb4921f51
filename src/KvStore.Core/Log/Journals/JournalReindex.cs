using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Journals;

/// <summary>
/// After a rewind, sends all events of one partition's slices to their indexes again, which add those that they lack. It runs in
/// the partition's sweeps. Immutable.
/// <para>Invariant: an append leaves the rows from the cursor on to it, so the events of an id reach an index in order.</para>
/// </summary>
/// <param name="Cursor">The first row key that has not been sent.</param>
/// <param name="IndexesAll">Null until the partition of the marker has answered the <see cref="ReindexLayout"/>.</param>
internal sealed record JournalReindex(byte[] Cursor, bool? IndexesAll)
{
    private const int StepRows = 512;
    private const long MaxOutboxBytes = 2 << 20;
    private const long PauseMilliseconds = 250;

    /// <summary>Returns null if none is in progress.</summary>
    public static JournalReindex? Of(BatchContext batch, BucketRows bucket)
    {
        if (batch.Ring.Rewinds.Count == 0 || !batch.Rows.TryGet(KeyOf(bucket), out var row)) return null;
        var reader = new FieldReader(row);
        return new JournalReindex(reader.Bytes().ToArray(), reader.Flag() ? reader.Flag() : null);
    }

    public static void Begin(BatchContext batch)
    {
        foreach (var bucket in StrongBuckets(batch).Where(bucket => RowsFrom(batch, bucket, []).Any()))
        {
            new JournalReindex([], IndexesAll: null).Store(batch, bucket);
            var marker = new BucketKey(bucket.Bucket.Name, JournalLayout.MarkerKey);
            batch.Outbox.Add(batch.Ring.PartitionOf(marker), new ReindexLayout(marker.Bucket, batch.Partition, IndexesAll: null));
        }
    }

    /// <summary>Takes one step for each journal while the batch has room, and schedules the next.</summary>
    public static void Continue(BatchContext batch)
    {
        if (batch.Ring.Rewinds.Count == 0) return;
        foreach (var (key, _) in batch.Rows.Scan(RowKeys.Reindexes).ToList())
        {
            var bucket = StrongBuckets(batch).FirstOrDefault(one => key.AsSpan().SequenceEqual(KeyOf(one)));
            if (bucket is null) batch.Rows.Delete(key);
            else if (batch.Outbox.Bytes >= MaxOutboxBytes || batch.HasReadEnough)
                batch.SweepAt(batch.Time.ScheduleTime + PauseMilliseconds);
            else if (Of(batch, bucket) is { IndexesAll: { } indexesAll } reindex) reindex.Step(batch, bucket, indexesAll);
        }
    }

    public bool WillReach(byte[] row) => KeyOrder.Instance.Compare(row, Cursor) >= 0;

    public void Store(BatchContext batch, BucketRows bucket)
    {
        var fields = new FieldBuffer();
        fields.Bytes(Cursor);
        fields.Flag(IndexesAll is not null);
        if (IndexesAll is { } indexesAll)
        {
            fields.Flag(indexesAll);
            batch.SweepAt(batch.Time.ScheduleTime);
        }
        batch.Rows.Put(KeyOf(bucket), fields.Written);
    }

    private static byte[] KeyOf(BucketRows bucket) => [.. RowKeys.Reindexes.Begin, .. bucket.All.Begin];

    private static IEnumerable<BucketRows> StrongBuckets(BatchContext batch) =>
        batch.Ring.Buckets.Definitions.Concat(batch.Ring.Buckets.Implicit).Where(bucket => bucket.IsStrong)
            .Select(bucket => new BucketRows(bucket));

    private static IEnumerable<Row> RowsFrom(BatchContext batch, BucketRows bucket, byte[] cursor) =>
        JournalKeys.SlicesIn(bucket).Select(range => range with { Begin = KeyOrder.Max(range.Begin, cursor) })
            .Where(range => !range.IsEmpty).SelectMany(range => batch.Rows.Scan(range));

    private void Step(BatchContext batch, BucketRows bucket, bool indexesAll)
    {
        var bySlice = new SortedList<int, IndexUpdates>();
        var next = default(byte[]);
        var rows = 0;
        var cost = 0L;
        foreach (var (key, value) in RowsFrom(batch, bucket, Cursor))
        {
            if (rows++ == StepRows || cost >= batch.Options.BatchBytes || batch.HasReadEnough)
            {
                next = key;
                break;
            }
            batch.BytesRead += value.Length;
            var (owner, sortKey) = bucket.ReadSorted(key);
            if (JournalKeys.SliceNumberOf(owner) is not { } slice) continue;
            if (!bySlice.TryGetValue(slice, out var updates)) bySlice[slice] = updates = new(slice, indexesAll, mayRepeat: true);
            if (sortKey[0] == JournalKeys.HeadArea)
            {
                var entry = new IndexEntry(JournalKeys.IdOf(sortKey), SequenceNr: 0, Bytes: 0);
                updates.Add(JournalKeys.PersistenceIds, JournalHead.Decode(value).FirstChunk, entry);
            }
            else if (sortKey[0] == JournalKeys.EventArea)
            {
                var stored = JournalEvent.Decode(JournalKeys.NumberOf(sortKey), value, out var chunk);
                updates.AddEvent(chunk, JournalKeys.IdOf(sortKey), stored, value.Length);
                cost += stored.CostFor(JournalKeys.IdOf(sortKey));
            }
        }
        foreach (var updates in bySlice.Values) updates.Send(batch, bucket, removes: false);
        if (next is null) batch.Rows.Delete(KeyOf(bucket));
        else (this with { Cursor = next }).Store(batch, bucket);
    }
}
