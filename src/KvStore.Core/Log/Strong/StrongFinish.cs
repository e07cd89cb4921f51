using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.Transactions;

namespace KvStore.Core.Strong;

/// <summary>
/// Ends a transaction's reservation in a strong bucket, and applies its result if the decision names it.
/// <para>Invariant: both happen in one batch, so a repetition changes nothing.</para>
/// </summary>
internal sealed class StrongFinish(TransactionStep step) : IRowFunction
{
    private static readonly byte[] Released = StepResult.Encode(StepOutcome.Released);

    public bool IsRead => false;

    /// <summary>It must run on a full disk, or the keys would stay reserved.</summary>
    public bool MayStoreValue => false;

    public ReservationRole Role => ReservationRole.Settles;

    public LogResult Run(BatchContext batch, in CallIdentity call)
    {
        var answer = new Finished(step, []);
        if (batch.Keys.Reservations.Of(step.Transaction) is not { } held || held.Round > step.Round)
            return LogResult.Done(answer);
        if (step.Decision.Commits(held.Stamp) && held.HasResult && held.IsValidIn(batch.Ring)) Apply(batch, held, answer);
        batch.Keys.Reservations.Remove(held);
        return LogResult.Done(answer) with { Version = 1 };
    }

    private static void Apply(BatchContext batch, StrongReservation held, Finished answer)
    {
        var bucket = batch.Keys.In(held.Key.Bucket)!;
        var result = held.ResultIn(batch.Rows);
        if (result.Count == 0) batch.Warn($"Transaction {held.Transaction.Id} is committed, but its part at {held.Key} is lost");
        try
        {
            // A rename reads the value of another key, so no key is set before all values are known.
            var values = result.ConvertAll(reserved => reserved.ApplyTo(bucket[reserved.Source ?? reserved.Key].Value));
            foreach (var (reserved, value) in result.Zip(values))
            {
                var key = bucket[reserved.Key];
                key.Set(value with { Version = Math.Max(value.Version, (ulong)batch.RewindFloor + 1) });
                key.Replies.ChangedAt = Math.Max(key.Replies.ChangedAt, batch.Time.RecordTime);
                batch.Charge(key.BytesToWrite(value));
                answer.Changed.Add((key.Name, value.Exists, key.Value.Version));
            }
        }
        catch (CellsException)
        {
            bucket.Pages.ThrowIfFailed();
            throw new RowsUnavailableException(RowsProblem.Damaged);
        }
        bucket.Pages.ThrowIfFailed();
    }

    /// <summary>The answer, with the keys that this step has changed.</summary>
    public sealed record Finished(TransactionStep Step, List<(Key Key, bool Exists, ulong Version)> Changed)
        : LogAnswer.Encoded(Released);
}
