using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// What one member has stored of a partition's log. It mirrors the rows that hold totals, so that a node reports its data without
/// reading the disk. Owned by the log's driver; not thread-safe.
/// </summary>
internal sealed class RowTally(ILogExtension? extension)
{
    private readonly Dictionary<byte[], Part> _byRow = new(KeyOrder.Instance);
    private long _strongBytes;

    public RowCounts Total { get; private set; }

    /// <summary>The size of the strong keys, items, events and snapshots, without their indexes.</summary>
    public long Bytes => Total.Bytes + _strongBytes;

    /// <summary>Why <see cref="Load"/> has left a gap, or null.</summary>
    public RowsUnavailableException? Failure { get; private set; }

    /// <summary>Reads the stored totals. Unreadable rows leave a gap until a new copy replaces them.</summary>
    public void Load(IRowReader rows)
    {
        try
        {
            foreach (var bucket in BucketRows.In(rows))
            {
                if (rows.TryGet(bucket.Totals, out var keys)) Put(bucket.Totals, keys);
                if (rows.TryGet(bucket.JournalTotals, out var journal)) Put(bucket.JournalTotals, journal);
                else if (JournalTotals.SliceRows(rows, bucket, from: []).Any()) Set(bucket.JournalTotals, RowCounts.Unknown);
                foreach (var (key, counts) in extension?.Totals(rows, bucket) ?? []) Set(key, counts);
            }
        }
        catch (RowsUnavailableException failure)
        {
            Failure = failure;
            Set(RowRange.All.Begin, RowCounts.Unknown);
        }
    }

    public void Apply(RowWrite write)
    {
        if (write.Kind == RowWriteKind.Put) Put(write.Key, write.Value);
        else if (write.Kind == RowWriteKind.Delete) Remove(write.Key);
        else Remove(new RowRange(write.Key, write.Value.ToArray()));
    }

    /// <summary>Returns a bucket that needs a <see cref="CountJournal"/>, or null.</summary>
    public BucketName? UncountedIn(Ring ring)
    {
        if (Total.Gaps == 0) return null;
        return ring.Buckets.Definitions.Concat(ring.Buckets.Implicit)
            .FirstOrDefault(bucket => _byRow.GetValueOrDefault(new BucketRows(bucket).JournalTotals).Counts.Gaps > 0)?.Name;
    }

    private void Put(byte[] key, ReadOnlyMemory<byte> value)
    {
        var inBucket = BucketRows.WithinBucket(key);
        switch (inBucket)
        {
            case [BucketRows.TotalsArea]:
                var strong = StrongTotals.Decode(value);
                Set(key, new RowCounts(Keys: strong.Keys), strong.Bytes);
                break;
            case [BucketRows.JournalTotalsArea]:
                Set(key, JournalTotals.CountsIn(value));
                break;
            case [BucketRows.TablesArea, .. var rest] when extension?.CountsIn(rest, value) is { } counts:
                Set(key, counts);
                break;
            // Every append writes its slice's counter, so the events need no lookup.
            case [BucketRows.SortedArea, ..]
                when JournalKeys.SliceAreaOf(key) is JournalKeys.CounterArea or JournalKeys.PartArea:
                byte[] totals = [.. key.AsSpan(..^inBucket.Length), BucketRows.JournalTotalsArea];
                if (!_byRow.ContainsKey(totals)) Set(totals, RowCounts.Unknown);
                break;
        }
    }

    private void Set(byte[] key, RowCounts counts, long strongBytes = 0)
    {
        var former = _byRow.GetValueOrDefault(key);
        Total = Total.Minus(former.Counts).Plus(counts);
        _strongBytes += strongBytes - former.StrongBytes;
        _byRow[key] = new Part(counts, strongBytes);
    }

    private void Remove(byte[] key)
    {
        if (!_byRow.Remove(key, out var former)) return;
        Total = Total.Minus(former.Counts);
        _strongBytes -= former.StrongBytes;
    }

    private void Remove(RowRange range)
    {
        foreach (var key in _byRow.Keys)
        {
            if (range.Contains(key)) Remove(key);
        }
    }

    private readonly record struct Part(RowCounts Counts, long StrongBytes);
}
