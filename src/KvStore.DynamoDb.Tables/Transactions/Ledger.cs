using KvStore.Core.Binary;
using KvStore.Core.Decisions;
using KvStore.DynamoDb.Tables.Partitions;

namespace KvStore.DynamoDb.Tables.Transactions;

/// <summary>
/// What a partition remembers of transactions; see <see cref="LedgerRow"/>. The rows are grouped in
/// <see cref="LedgerPeriods"/>. Valid within one call.
/// <para>Invariant: an aborted attempt never commits, whatever the clocks say. When its period is deleted, all attempts of that
/// period and of earlier ones count as aborted.</para>
/// </summary>
internal sealed class Ledger
{
    /// <summary>The milliseconds for which a token is valid, and the length of a period.</summary>
    public const long Window = LedgerPeriods.Length;

    private const int MaxDeletes = 1024;

    private readonly TableBatch _tables;
    private readonly LedgerPeriods _periods;

    public Ledger(TableBatch tables)
    {
        _tables = tables;
        _periods = new LedgerPeriods(tables.Batch, tables.Keys.LedgerHead);
    }

    /// <summary>Binds a token to its request. Returns false if it is bound to another.</summary>
    public bool Claim(RequestToken token)
    {
        if (Find(LedgerRow.Claim, token) is { } request) return request == token.Request;
        Record(LedgerRow.Claim, token, token.Request);
        return true;
    }

    public bool IsCommitted(RequestToken token) => Find(LedgerRow.Commit, token) == token.Request;

    public void Commit(RequestToken token) => Record(LedgerRow.Commit, token, token.Request);

    /// <summary>Whether the request had arrived when another with its token was refused.</summary>
    public bool IsCanceled(RequestToken token, TransactionId transaction) =>
        (ulong)transaction.StartedAt < Find(LedgerRow.Cancel, token);

    /// <summary>Keeps the requests with a token from committing, if they have arrived before a time.</summary>
    public void Cancel(RequestToken token, long before) =>
        Record(LedgerRow.Cancel, token, Math.Max((ulong)before, Find(LedgerRow.Cancel, token) ?? 0));

    public bool IsAborted(TransactionId transaction) =>
        transaction.StartedAt / Window is var period
        && (period < _periods.Floor || _tables.Rows.TryGet(_tables.Keys.Ledger(period, LedgerRow.Abort, transaction.Key), out _));

    /// <summary>Keeps an attempt from committing, unless it already has.</summary>
    public void Abort(TransactionId transaction)
    {
        var period = transaction.StartedAt / Window;
        if (period >= _periods.Floor)
            _periods.Put(period, _tables.Keys.Ledger(period, LedgerRow.Abort, transaction.Key), default);
    }

    /// <summary>Deletes a limited number of rows of the oldest period, if it is over, and schedules the next step.</summary>
    public void Sweep()
    {
        if (_periods.Stored is not [var period, ..] || !_periods.TryClose(period)) return;
        var keys = _tables.Rows.Scan(_tables.Keys.LedgerPeriod(period)).Take(MaxDeletes).Select(row => row.Key).ToList();
        keys.ForEach(_tables.Rows.Delete);
        if (keys.Count < MaxDeletes) _periods.Remove(period, period + 1);
        if (_periods.Stored is [var next, ..])
            _tables.Batch.SweepAt(Math.Max(_tables.ScheduleTime, LedgerPeriods.ObsoleteAt(next)));
    }

    /// <summary>Returns the number in a token's row; null if it has none, or is too old.</summary>
    private ulong? Find(LedgerRow kind, RequestToken token)
    {
        foreach (var period in _periods.Stored.Reverse())
        {
            if (!_tables.Rows.TryGet(_tables.Keys.Ledger(period, kind, token.Name), out var row)) continue;
            var reader = new FieldReader(row);
            return reader.Time() + Window > _tables.Batch.Time.ExpiryTime ? reader.Number() : null;
        }
        return null;
    }

    private void Record(LedgerRow kind, RequestToken token, ulong number)
    {
        var period = Math.Max(_tables.RecordTime / Window, _periods.Floor);
        var fields = new FieldBuffer();
        fields.Count(_tables.RecordTime);
        fields.Number(number);
        _periods.Put(period, _tables.Keys.Ledger(period, kind, token.Name), fields.Written);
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

    /// <summary>In the decider: the time at which a request with a token was last refused. From cluster version 7.</summary>
    Cancel = 3,
}
