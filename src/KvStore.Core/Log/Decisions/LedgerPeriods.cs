using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Decisions;

/// <summary>
/// The head row of a ledger of transactions, on keys or on tables. A ledger groups its rows in periods of ten minutes, so that
/// old ones are found without an index. Valid within one call.
/// <para>Invariant: a period is closed before any of its rows is deleted, and never opens again. An aborted attempt therefore
/// never commits, whatever the clocks say.</para>
/// </summary>
internal sealed class LedgerPeriods
{
    /// <summary>The length of a period in milliseconds.</summary>
    public const long Length = 10 * 60 * 1000;

    private readonly BatchContext _batch;
    private readonly byte[] _head;
    private readonly List<long> _stored = [];

    public LedgerPeriods(BatchContext batch, byte[] head)
    {
        _batch = batch;
        _head = head;
        if (!batch.Rows.TryGet(head, out var row)) return;
        var reader = new FieldReader(row);
        Floor = reader.Count();
        for (var left = reader.Items(); left > 0; left--) _stored.Add(reader.Count());
    }

    /// <summary>The first period that is not closed.</summary>
    public long Floor { get; private set; }

    /// <summary>The periods that have rows, oldest first.</summary>
    public IReadOnlyList<long> Stored => _stored;

    public static long ObsoleteAt(long period) => (period + 2) * Length;

    /// <summary>Stores a row of an open period, and schedules the period's sweep.</summary>
    public void Put(long period, byte[] key, ReadOnlyMemory<byte> value)
    {
        _batch.Rows.Put(key, value);
        var index = _stored.BinarySearch(period);
        if (index >= 0) return;
        _stored.Insert(~index, period);
        Write();
        _batch.SweepBy(ObsoleteAt(period));
    }

    /// <summary>Closes an obsolete period and all before it. For any other, schedules a sweep and returns false.</summary>
    public bool TryClose(long period)
    {
        if (period < Floor) return true;
        if (ObsoleteAt(period) > _batch.Time.ExpiryTime)
        {
            _batch.SweepBy(ObsoleteAt(period));
            return false;
        }
        Floor = period + 1;
        Write();
        return true;
    }

    /// <summary>Stops listing the periods in a range, which excludes its end.</summary>
    public void Remove(long first, long end)
    {
        if (_stored.RemoveAll(period => period >= first && period < end) > 0) Write();
    }

    private void Write()
    {
        var fields = new FieldBuffer();
        fields.Count(Floor);
        fields.Count(_stored.Count);
        foreach (var period in _stored) fields.Count(period);
        _batch.Rows.Put(_head, fields.Written);
    }
}
