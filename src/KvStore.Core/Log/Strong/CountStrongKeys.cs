using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>
/// Counts a strong bucket's keys in one partition: its stored totals, less the keys that have expired since the last sweep. The
/// reply also names the strong databases that have no keys there, which saves counting each of them.
/// </summary>
/// <param name="Bucket">The bucket.</param>
/// <param name="WithRows">Whether to count its items, events and snapshots too. Such a count waits for no transaction.</param>
internal sealed record CountStrongKeys(BucketName Bucket, bool WithRows = false) : RowRequest
{
    public override bool IsRead => true;

    public override bool Scans => WithRows;

    public override Evaluation Evaluation => WithRows ? Evaluation.AfterBatch : Evaluation.InBatch;

    /// <summary>The stamps of the reservations for which it is parked; null until then.</summary>
    private IReadOnlySet<ulong>? Awaited { get; init; }

    public static (KeyTotals Totals, DatabaseSet Vacant, RowCounts Rows) ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        return (StrongTotals.Decode(reader.Bytes()), new DatabaseSet((ushort)reader.Count(ushort.MaxValue)),
            reader.IsDone ? RowCounts.Unknown : RowCounts.Read(ref reader));
    }

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        batch.Flush();
        if (batch.Keys.In(Bucket) is not { } bucket) return LogResult.NotDone(CommandFailure.StaleRing);
        // The transaction may have been acknowledged, and its keys would be missed.
        if (!batch.Ring.Paused.IsEmpty && batch.Keys.Reservations.HasAnyInPausedBucket)
            return LogResult.NotDone(CommandFailure.Contention);
        if (!WithRows && ReservationIndex.AwaitedByListing(batch, Bucket, Awaited) is { } awaited)
            return LogResult.Parked(this with { Awaited = awaited });
        var totals = StrongTotals.Of(batch.Rows, bucket.Rows);
        if (totals.Expiring > 0)
        {
            foreach (var due in batch.Rows.Scan(bucket.Rows.DueBy(batch.Time.ExpiryTime)))
                totals = totals.Plus(StrongTotals.Decode(due.Value).Negated());
        }
        var reply = new FieldBuffer();
        reply.Bytes(StrongTotals.Encode(totals).Span);
        reply.Count(Databases.Names.Where(name => IsVacant(batch, name))
            .Aggregate(default(DatabaseSet), (set, name) => set.With(name)).Bits);
        if (WithRows) CountRows(batch, bucket.Rows).Write(reply);
        return Reply(reply.Written);
    }

    protected override void Write(FieldBuffer fields) => fields.Bucket(Bucket);

    /// <summary>One page covers a new journal, whose totals are not stored yet.</summary>
    private static RowCounts CountRows(BatchContext batch, BucketRows bucket)
    {
        var journal = new JournalTotals(batch, bucket);
        journal.CountPage();
        return (batch.Options.Extension?.Totals(batch.Rows, bucket) ?? [])
            .Aggregate(journal.Counts, (sum, row) => sum.Plus(row.Counts));
    }

    private static bool IsVacant(BatchContext batch, BucketName database) =>
        batch.Keys.In(database) is { } keys && StrongTotals.Of(batch.Rows, keys.Rows).Keys == 0;
}
