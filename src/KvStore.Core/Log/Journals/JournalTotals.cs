using KvStore.Core.Binary;
using KvStore.Core.Counting;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Journals;

/// <summary>
/// The number and size of a journal's events and snapshots in one partition. A request changes those rows through it, and then
/// calls <see cref="Save"/>. Not thread-safe.
/// <para>Invariants: (1) the totals cover exactly the rows before a cursor, so existing rows are counted page by page while
/// writes continue; (2) nothing is stored until the cursor has moved.</para>
/// </summary>
internal sealed class JournalTotals
{
    public const int PageBytes = 1 << 20;

    private readonly BatchContext _batch;
    private readonly BucketRows _bucket;
    private RowCounts _counts;
    private byte[] _cursor = RowRange.All.Begin;
    private bool _hasChanged;

    public JournalTotals(BatchContext batch, BucketRows bucket)
    {
        _batch = batch;
        _bucket = bucket;
        if (batch.Rows.TryGet(bucket.JournalTotals, out var stored)) (_counts, _cursor) = Decode(stored);
    }

    public RowCounts Counts => WithGap((_counts, _cursor));

    public static RowCounts CountsIn(ReadOnlyMemory<byte> stored) => WithGap(Decode(stored));

    /// <summary>Enumerates the rows of all slices from a key on, and skips the indexes.</summary>
    public static IEnumerable<Row> SliceRows(IRowReader rows, BucketRows bucket, byte[] from) => JournalKeys.SlicesIn(bucket)
        .Select(range => range with { Begin = KeyOrder.Max(range.Begin, from) })
        .Where(range => !range.IsEmpty)
        .SelectMany(range => rows.Scan(range));

    /// <summary>Moves the cursor over the next page of rows.</summary>
    public void CountPage()
    {
        if (Counts.Gaps == 0) return;
        var next = RowRange.All.End;
        var bytes = 0L;
        foreach (var row in SliceRows(_batch.Rows, _bucket, _cursor))
        {
            if (bytes >= PageBytes)
            {
                next = row.Key;
                break;
            }
            _counts = _counts.Plus(CountsOf(row.Key, row.Value.Length));
            bytes += row.Key.Length + row.Value.Length;
        }
        _batch.BytesRead += bytes;
        _cursor = next;
        _hasChanged = true;
    }

    /// <summary>Puts a row that does not exist.</summary>
    public void Add(byte[] key, ReadOnlyMemory<byte> value)
    {
        _batch.Rows.Put(key, value);
        if (Covers(key))
        {
            _counts = _counts.Plus(CountsOf(key, value.Length));
            _hasChanged = true;
        }
    }

    /// <summary>Deletes an existing row whose value has a known size.</summary>
    public void Remove(byte[] key, int bytes)
    {
        _batch.Rows.Delete(key);
        if (Covers(key))
        {
            _counts = _counts.Minus(CountsOf(key, bytes));
            _hasChanged = true;
        }
    }

    /// <summary>Puts or deletes a row that may exist.</summary>
    public void Apply(RowWrite write)
    {
        if (Covers(write.Key) && _batch.Rows.TryGet(write.Key, out var previous))
        {
            _batch.BytesRead += previous.Length;
            Remove(write.Key, previous.Length);
        }
        if (write.Kind == RowWriteKind.Put) Add(write.Key, write.Value);
        else _batch.Rows.Apply(write);
    }

    public void Save()
    {
        if (!_hasChanged) return;
        var fields = new FieldBuffer(32);
        fields.Count(_counts.Events);
        fields.Count(_counts.Snapshots);
        // Nothing forces a client to fill the parts of a snapshot, as their removal assumes.
        fields.Count(Math.Max(0, _counts.Bytes));
        fields.Bytes(_cursor);
        _batch.Rows.Put(_bucket.JournalTotals, fields.Written);
    }

    private static (RowCounts Counts, byte[] Cursor) Decode(ReadOnlyMemory<byte> stored)
    {
        var reader = new FieldReader(stored);
        var counts = new RowCounts(Events: reader.Count(), Snapshots: reader.Count(), Bytes: reader.Count(long.MaxValue));
        return (counts, reader.Bytes().ToArray());
    }

    private static RowCounts WithGap((RowCounts Counts, byte[] Cursor) totals) =>
        totals.Counts with { Gaps = RowRange.All.Contains(totals.Cursor) ? 1 : 0 };

    private static RowCounts CountsOf(byte[] key, int bytes) => JournalKeys.SliceAreaOf(key) switch
    {
        JournalKeys.EventArea => new RowCounts(Events: 1, Bytes: bytes),
        JournalKeys.SnapshotArea => new RowCounts(Snapshots: 1),
        JournalKeys.PartArea => new RowCounts(Bytes: bytes),
        _ => default,
    };

    private bool Covers(byte[] key) => KeyOrder.Instance.Compare(key, _cursor) < 0;
}
