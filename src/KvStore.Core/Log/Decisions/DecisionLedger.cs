using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.Transactions;

namespace KvStore.Core.Decisions;

/// <summary>
/// The decisions of the transactions across partitions that one log decides: docs/internals/transactions.md#decisions. Valid
/// within one call.
/// <para>Invariants: (1) a decision is written once; (2) time only closes a period, and deletes nothing; (3) a forgotten
/// decision is reported as expired, never as aborted.</para>
/// </summary>
internal sealed class DecisionLedger(BatchContext batch)
{
    /// <summary>Range deletes slow down the engine's reads, so fewer rows than this are deleted one by one.</summary>
    private const int FewRows = 256;

    private readonly LedgerPeriods _periods = new(batch, RowKeys.DecisionPeriods);

    private long ClosedBefore => _periods.Floor * LedgerPeriods.Length;

    /// <summary>Returns the decision in the rows of a transaction's decider, or null.</summary>
    public static TransactionDecision? Find(IRowReader rows, TransactionName name) =>
        rows.TryGet(RowKeys.Decision(name.StartedAt, name.DecisionId), out var row) ? Decode(row) : null;

    /// <summary>Returns the stored decision. If there is none and its period is open, it stores the proposal.</summary>
    public TransactionDecision Choose(TransactionName name, TransactionDecision proposal)
    {
        var key = RowKeys.Decision(name.StartedAt, name.DecisionId);
        if (batch.Rows.TryGet(key, out var row)) return Decode(row);
        var precedesRewind = batch.Ring.Rewinds.Count > 0 && name.StartedAt < batch.RewindFloor / 1000;
        if (proposal.Kind == DecisionKind.Aborted && precedesRewind)
            batch.Warn(
                $"Transaction {name.Id} has no decision in {batch.Partition}, and is aborted. If its commit was lost, it is "
                + "applied in part. Check the keys that your transactions keep consistent.");
        if (name.StartedAt < ClosedBefore) return TransactionDecision.Expired(ClosedBefore);
        var fields = new FieldBuffer();
        proposal.Write(fields);
        _periods.Put(name.StartedAt / LedgerPeriods.Length, key, fields.Written);
        return proposal;
    }

    /// <summary>Closes the obsolete periods, and schedules the next sweep. Returns null if no closed one has rows.</summary>
    public Closed? Sweep()
    {
        foreach (var period in _periods.Stored)
        {
            if (!_periods.TryClose(period)) break;
        }
        if (_periods.Stored is not [var oldest, ..] || oldest >= _periods.Floor) return null;
        // The oldest stands for all closed periods, so that the head row stays small while a member is away.
        _periods.Remove(oldest + 1, _periods.Floor);
        batch.SweepAt(batch.NextRegularSweep);
        return new Closed(ClosedBefore, Math.Max(ClosedBefore, (_periods.Stored[^1] + 1) * LedgerPeriods.Length));
    }

    /// <summary>Deletes the decisions of the transactions that began in a range, as far as their periods are closed.</summary>
    public void Forget(long from, long before)
    {
        var end = Math.Min(before, ClosedBefore);
        if (from >= end) return;
        var old = new RowRange(RowKeys.Decision(from, RequestId.None), RowKeys.Decision(end, RequestId.None));
        var first = batch.Rows.Scan(old).Select(row => row.Key).Take(FewRows).ToList();
        if (first.Count == FewRows) batch.Rows.Delete(old);
        else first.ForEach(batch.Rows.Delete);
        if (from == 0 && before >= ClosedBefore) _periods.Remove(0, _periods.Floor);
    }

    private static TransactionDecision Decode(ReadOnlyMemory<byte> row)
    {
        var reader = new FieldReader(row);
        var decision = TransactionDecision.Read(ref reader);
        return reader.IsDone ? decision : throw new RowsUnavailableException(RowsProblem.Damaged);
    }

    /// <summary>The answer of a sweep that needs a <see cref="DecisionReview"/> of the transactions before a time.</summary>
    /// <param name="Before">That time.</param>
    /// <param name="StoredBefore">All decided transactions began before this time.</param>
    public sealed record Closed(long Before, long StoredBefore) : LogAnswer;
}
