using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.Transactions;

namespace KvStore.Core.Strong;

/// <summary>
/// Reads or prepares one part of a transaction across partitions.
/// <para>Invariants: (1) the part's changes go only into its reservation; (2) a reservation is replaced only by a later round;
/// (3) the commit of a reservation fits into a batch.</para>
/// </summary>
/// <param name="step">The step.</param>
/// <param name="commands">The part's commands.</param>
internal sealed class StrongPart(TransactionStep step, StrongFunction commands) : StrongFunction(commands.Bucket, commands.Names)
{
    /// <summary>Leaves room for the index, and for a tree whose shape differs because its members are written in order.</summary>
    private const int MaxCommitBytes = LogBatch.MaxBytes - (3 << 20);

    public StrongFunction Commands => commands;

    public override bool IsRead => step.Kind == StepKind.Read;

    public override bool MayStoreValue => !IsRead && commands.MayStoreValue;

    public override bool MayRunLong => commands.MayRunLong;

    public override ReservationRole Role => IsRead ? ReservationRole.Waits : ReservationRole.Reserves;

    /// <summary>The round protects against repetition instead.</summary>
    protected override bool IsRecorded => false;

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        if (batch.Ring.Epoch < step.BucketEpoch) return LogResult.NotDone(CommandFailure.StaleRing);
        if (batch.Ring.Buckets.Find(Bucket)?.CreatedAt != step.BucketEpoch) return ResultOf(StepOutcome.Aborted);
        if (!IsRead && batch.Keys.Reservations.Of(step.Transaction)?.Round >= step.Round) return ResultOf(StepOutcome.ReplyLost);
        var result = base.Run(batch, call);
        return result.Failure == CommandFailure.OverBudget ? ResultOf(StepOutcome.OverBudget) : result;
    }

    protected override LogResult? Obstruction(ReservationIndex reserved, IReadOnlyList<Key> keys)
    {
        // The calls that wait may be waiting for this transaction, so it does not queue behind them.
        var queues = !IsRead && reserved.Of(step.Transaction) is null;
        if (!(queues && reserved.IsFull) && !keys.Any(key =>
                reserved.IsReserved(Bucket, key, step.Transaction) || (queues && reserved.IsAwaited(Bucket, key))))
            return null;
        return step.Kind == StepKind.Prepare ? reserved.Await(Bucket, keys) : LogResult.NotDone(CommandFailure.Contention);
    }

    protected override StrongDecision Decide(
        BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation) =>
        DecisionOf(commands, batch, keys, changes, evaluation);

    protected override LogResult Commit(
        BatchContext batch, in CallIdentity call, StrongKey[] keys, StrongValue?[] changes, StrongDecision decision)
    {
        if (decision.RejectsPart) return ResultOf(StepOutcome.Rejected, decision.Reply);
        if (IsRead) return ResultOf(StepOutcome.Read, decision.Reply);
        var result = new FieldBuffer();
        if (!TryWrite(result, batch, keys, changes)) return ResultOf(StepOutcome.OverBudget);
        var stamp = Mix64.Fold(batch.NextRandom(), (ulong)step.Round);
        batch.Keys.Reservations.Add(
            new StrongReservation(
                step.Name, step.Round, stamp, new BucketKey(Bucket, Names[0]), step.BucketEpoch,
                Array.ConvertAll(keys, static key => StrongReservation.HashOf(key.Name)), !result.Written.IsEmpty),
            result.Written);
        var answer = new Prepared(StepResult.EncodePrepared(stamp, decision.Reply), step, stamp, decision.Answer);
        // With a version, a call that fails after its proposal is unknown.
        return LogResult.Done(answer) with { Version = 1 };
    }

    private static LogResult ResultOf(StepOutcome outcome, ReadOnlyMemory<byte> reply = default) =>
        LogResult.OfReply(StepResult.Encode(outcome, reply));

    private bool TryWrite(FieldBuffer result, BatchContext batch, StrongKey[] keys, StrongValue?[] changes)
    {
        var pages = batch.Keys.In(Bucket)!.Pages;
        var commitBytes = 0L;
        try
        {
            for (var i = 0; i < keys.Length && commitBytes <= MaxCommitBytes; i++)
            {
                if (changes[i] is not { } change) continue;
                var reserved = ReservedValue.Of(keys[i].Name, change) with { Source = SourceOf(change, keys[i], keys) };
                reserved.Write(result);
                commitBytes += keys[i].BytesToLog(change, batch.Options);
            }
        }
        catch (CellsException)
        {
            pages.ThrowIfFailed();
            throw new RowsUnavailableException(RowsProblem.Damaged);
        }
        pages.ThrowIfFailed();
        return commitBytes <= MaxCommitBytes;
    }

    /// <summary>Returns the key that had a change's large object before the part, unless that is the changed key.</summary>
    private static Key? SourceOf(in StrongValue change, StrongKey changed, StrongKey[] keys)
    {
        if (change.Members is not { Cells.IsLarge: true, Origin: var origin }) return null;
        var source = Array.Find(keys, key => key.Value.Members?.Origin == origin);
        Invariant.Check(source is not null, "a large object that is not detached comes from a key of the part");
        return source == changed ? default(Key?) : source.Name;
    }

    /// <summary>The answer of a part that is reserved. <paramref name="OfCommands"/> may have effects for its commit.</summary>
    public sealed record Prepared(ReadOnlyMemory<byte> Bytes, TransactionStep Step, ulong Stamp, LogAnswer OfCommands)
        : LogAnswer.Encoded(Bytes);
}
