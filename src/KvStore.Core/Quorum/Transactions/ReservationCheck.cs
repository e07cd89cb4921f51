using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;

namespace KvStore.Core.Transactions;

/// <summary>
/// Decides which calls of a batch must wait for a reservation. The marks of the local replica and of the primaries that were read
/// only name the records to look at. The records themselves, read as keys of the batch, decide. Owned by one run of a batch.
/// <para>The mark of a <see cref="PreparedPart"/> decides by itself. It counts until the local replica has ended it.</para>
/// </summary>
internal sealed class ReservationCheck
{
    private readonly CommandBatch _batch;
    private readonly ReservedKeys? _marks;

    /// <summary>The keys that each reservation record of the batch reserves.</summary>
    private readonly Dictionary<BucketKey, HashSet<BucketKey>> _records = [];

    private ReservationCheck(CommandBatch batch, ReservedKeys? marks)
    {
        (_batch, _marks) = (batch, marks);
        foreach (var key in batch.Keys)
        {
            if (marks is not null && !key.ReservedBy.IsEmpty) key.ReservedBy = key.ReservedBy.RemoveAll(marks.Parts.HasEnded);
            OnChanged(key);
        }
    }

    /// <summary>Returns null if no reservation can concern the batch, which is the usual case.</summary>
    public static ReservationCheck? Of(CommandBatch batch, ReservedKeys? marks) =>
        marks is { IsEmpty: false } || batch.Keys.Any(static key => key.IsRecord || !key.ReservedBy.IsEmpty)
            ? new ReservationCheck(batch, marks)
            : null;

    public void OnChanged(BatchKey key)
    {
        if (!TransactionKeys.IsReservation(key.Name)) return;
        key.Reservations = Reservation.In(key.Content, _batch.Bucket);
        _records[key.Name] = [.. key.Reservations.SelectMany(held => held.BucketKeys.Append(key.Name))];
    }

    /// <summary>Returns null if the call may run. Otherwise returns the records that its next batch must read as well.</summary>
    public List<BucketKey>? Delays(BatchCall call)
    {
        if (call.Function is not PartStep { Finishes: true } && MeetsPart(call)) return [];
        if (call.Function.Role == ReservationRole.Settles) return null;
        List<BucketKey>? unread = null;
        for (var i = 0; i < call.KeyIndexes.Length - call.GuardCount; i++)
        {
            var key = _batch.Keys[call.KeyIndexes[i]];
            foreach (var record in MarksOf(key))
            {
                if (PartKeys.IsMark(record)) continue;
                if (!_records.ContainsKey(record) && !(unread ??= []).Contains(record)) unread.Add(record);
            }

            foreach (var reserved in _records.Values)
            {
                if (reserved.Contains(key.Name)) unread ??= [];
            }
        }

        return unread;
    }

    /// <summary>Whether another transaction has prepared a key of the call. If so, notes its record in that key.</summary>
    private bool MeetsPart(BatchCall call)
    {
        var own = (call.Function as PartStep)?.Step.Transaction;
        for (var i = 0; i < call.KeyIndexes.Length - call.GuardCount; i++)
        {
            var key = _batch.Keys[call.KeyIndexes[i]];
            foreach (var mark in MarksOf(key))
            {
                if (!PartKeys.IsMark(mark) || PartKeys.TransactionOf(mark) == own || _marks?.Parts.HasEnded(mark) == true)
                    continue;
                key.AwaitedPart = PartKeys.RecordOf(mark);
                return true;
            }
        }

        return false;
    }

    private ImmutableArray<BucketKey> MarksOf(BatchKey key) => key.ReservedBy.AddRange(_marks?.RecordsOf(key.Name) ?? []);
}
