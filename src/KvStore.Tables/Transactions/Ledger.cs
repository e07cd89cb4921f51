using KvStore.Core.Binary;
using KvStore.Tables.Partitions;

namespace KvStore.Tables.Transactions;

/// <summary>
/// What a partition remembers of transactions; see <see cref="LedgerRow"/>. The rows are grouped in periods of ten minutes, so
/// that old ones are found without an index. Valid within one call.
/// <para>Invariant: an aborted attempt never commits, whatever the clocks say. When its period is deleted, all attempts of that
/// period and of earlier ones count as aborted.</para>
/// </summary>
internal sealed class Ledger
{
    /// <summary>The milliseconds for which a token is valid, and the length of a period.</summary>
    public const long Window = 10 * 60 * 1000;

    private const int MaxDeletes = 1024;

    private readonly TableBatch _tables;
    private readonly SortedSet<long> _periods = [];

    /// <summary>The first period whose attempts may commit.</summary>
    private long _floor;

    public Ledger(TableBatch tables)
    {
        _tables = tables;
        if (!tables.Rows.TryGet(tables.Keys.LedgerHead, out var row)) return;
        var reader = new FieldReader(row);
        _floor = reader.Count();
        for (var left = reader.Items(); left > 0; left--) _periods.Add(reader.Count());
    }

    /// <summary>Binds a token to its request. Returns false if it is bound to another.</summary>
    public bool Claim(RequestToken token)
    {
        if (Find(LedgerRow.Claim, token) is { } request) return request == token.Request;
        Record(LedgerRow.Claim, token);
        return true;
    }

    public bool IsCommitted(RequestToken token) => Find(LedgerRow.Commit, token) == token.Request;

    public void Commit(RequestToken token) => Record(LedgerRow.Commit, token);

    public bool IsAborted(TransactionId transaction) =>
        transaction.StartedAt / Window is var period
        && (period < _floor || _tables.Rows.TryGet(_tables.Keys.Ledger(period, LedgerRow.Abort, transaction.Key), out _));

    /// <summary>Keeps an attempt from committing, unless it already has.</summary>
    public void Abort(TransactionId transaction)
    {
        var period = transaction.StartedAt / Window;
        if (period >= _floor) Put(period, _tables.Keys.Ledger(period, LedgerRow.Abort, transaction.Key), default);
    }

    /// <summary>Deletes a limited number of rows of the oldest period, if it is over, and schedules the next step.</summary>
    public void Sweep()
    {
        if (_periods.Count == 0) return;
        var period = _periods.Min;
        if (ObsoleteAt(period) > _tables.Batch.Time.ExpiryTime)
        {
            _tables.Batch.SweepBy(ObsoleteAt(period));
            return;
        }
        var keys = _tables.Rows.Scan(_tables.Keys.LedgerPeriod(period)).Take(MaxDeletes).Select(row => row.Key).ToList();
        keys.ForEach(_tables.Rows.Delete);
        _floor = Math.Max(_floor, period + 1);
        if (keys.Count < MaxDeletes) _periods.Remove(period);
        WriteHead();
        if (_periods.Count > 0) _tables.Batch.SweepAt(Math.Max(_tables.Now, ObsoleteAt(_periods.Min)));
    }

    private static long ObsoleteAt(long period) => (period + 2) * Window;

    /// <summary>Returns the request of a token's row; null if it has none, or is too old.</summary>
    private ulong? Find(LedgerRow kind, RequestToken token)
    {
        foreach (var period in _periods.Reverse())
        {
            if (!_tables.Rows.TryGet(_tables.Keys.Ledger(period, kind, token.Name), out var row)) continue;
            var reader = new FieldReader(row);
            return reader.Time() + Window > _tables.Batch.Time.ExpiryTime ? reader.Number() : null;
        }
        return null;
    }

    private void Record(LedgerRow kind, RequestToken token)
    {
        var (period, fields) = (Math.Max(_tables.Now / Window, _floor), new FieldBuffer());
        fields.Count(_tables.Now);
        fields.Number(token.Request);
        Put(period, _tables.Keys.Ledger(period, kind, token.Name), fields.Written);
    }

    private void Put(long period, byte[] key, ReadOnlyMemory<byte> value)
    {
        _tables.Rows.Put(key, value);
        if (!_periods.Add(period)) return;
        WriteHead();
        _tables.Batch.SweepBy(ObsoleteAt(period));
    }

    private void WriteHead()
    {
        var fields = new FieldBuffer();
        fields.Count(_floor);
        fields.Count(_periods.Count);
        foreach (var period in _periods) fields.Count(period);
        _tables.Rows.Put(_tables.Keys.LedgerHead, fields.Written);
    }
}

/// <summary>The values are part of the stored format.</summary>
internal enum LedgerRow : byte
{
    /// <summary>In the partition of a token's hash: the request that has used it.</summary>
    Claim = 0,

    /// <summary>In the decider: the token of a committed transaction.</summary>
    Commit = 1,

    /// <summary>In the decider: an attempt that recovery has aborted.</summary>
    Abort = 2,
}
