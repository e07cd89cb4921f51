using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;

namespace KvStore.Core.Transactions;

/// <summary>
/// Decides which calls of a batch must wait for a <see cref="PreparedPart"/>. The mark of a part, from the local replica or from
/// a primary that was read, counts until the local replica has ended that part. Owned by one run of a batch.
/// </summary>
internal sealed class ReservationCheck
{
    private readonly CommandBatch _batch;
    private readonly HeldParts? _held;

    private ReservationCheck(CommandBatch batch, HeldParts? held)
    {
        _batch = batch;
        _held = held;
        if (held is null) return;
        foreach (var key in batch.Keys)
        {
            if (!key.ReservedBy.IsEmpty) key.ReservedBy = key.ReservedBy.RemoveAll(held.HasEnded);
        }
    }

    /// <summary>Returns null if no reservation can concern the batch, which is the usual case.</summary>
    public static ReservationCheck? Of(CommandBatch batch, HeldParts? held) =>
        held is { IsEmpty: false } || batch.Keys.Any(static key => !key.ReservedBy.IsEmpty)
            ? new ReservationCheck(batch, held)
            : null;

    /// <summary>Whether another transaction has prepared a key of the call. If so, notes its record in that key.</summary>
    public bool Delays(BatchCall call)
    {
        if (call.Function is PartStep { Finishes: true }) return false;
        var own = (call.Function as PartStep)?.Step.Transaction;
        for (var i = 0; i < call.KeyIndexes.Length - call.GuardCount; i++)
        {
            var key = _batch.Keys[call.KeyIndexes[i]];
            foreach (var mark in MarksOf(key))
            {
                if (!PartKeys.IsMark(mark) || PartKeys.TransactionOf(mark) == own || _held?.HasEnded(mark) == true) continue;
                key.AwaitedPart = PartKeys.RecordOf(mark);
                return true;
            }
        }
        return false;
    }

    private ImmutableArray<BucketKey> MarksOf(BatchKey key) => key.ReservedBy.AddRange(_held?.MarksOf(key.Name) ?? []);
}
