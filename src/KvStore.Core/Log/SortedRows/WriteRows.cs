using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.SortedRows;

/// <summary>
/// Changes rows atomically if all conditions hold, at most once however often it is sent. Changes of other partition keys go
/// through the outbox: they are applied later, once, and in the order of the requests that made them.
/// </summary>
/// <param name="PartitionKey">The partition key.</param>
/// <param name="Conditions">The values that rows of this partition key must have; null for a row that must not exist.</param>
/// <param name="Changes">The new values; null deletes a row.</param>
internal sealed record WriteRows(BucketKey PartitionKey, IReadOnlyList<SortedRow> Conditions, IReadOnlyList<SortedRow> Changes)
    : SortedRequest(PartitionKey)
{
    /// <summary>The changes of other partition keys of the bucket.</summary>
    public IReadOnlyList<(Key PartitionKey, SortedRow Change)> Deferred { get; init; } = [];

    public override bool IsRead => false;

    private long Bytes => Changes.Concat(Deferred.Select(deferred => deferred.Change))
        .Sum(row => (long)row.SortKey.Length + (row.Value?.Length ?? 0));

    public static WriteRows Read(ref FieldReader reader)
    {
        var request = new WriteRows(ReadPartitionKey(ref reader), ReadRows(ref reader), ReadRows(ref reader));
        var deferred = new (Key, SortedRow)[ReadCount(ref reader)];
        for (var i = 0; i < deferred.Length; i++) deferred[i] = (reader.Key(), ReadRow(ref reader));
        return request with { Deferred = deferred };
    }

    /// <summary>Returns the outcome, and the index of the first condition that failed.</summary>
    public static (WriteOutcome Outcome, int Condition) ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        return ((WriteOutcome)reader.Count(), (int)reader.Count());
    }

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        if (Bytes > BatchLimits.MaxWrittenBytes) return LogResult.NotDone(CommandFailure.OverBudget);
        var repliesKey = bucket.SortedReplies(PartitionKey.Key);
        var replies = new RecentReplies();
        if (batch.Rows.TryGet(repliesKey, out var stored) && new FieldReader(stored) is var reader)
            replies = RecentReplies.Read(ref reader);
        if (replies.EarlierResult(call, earliestVersion: 1, batch.Rows) is { } earlier)
            return earlier.Answer is LogAnswer.Recorded(var recorded) ? Reply(recorded.Reply) : earlier;

        var (outcome, condition) = Apply(batch, bucket);
        var reply = new FieldBuffer();
        reply.Count((int)outcome);
        reply.Count(condition);
        if (outcome != WriteOutcome.Written && !call.MayHaveRun) return Reply(reply.Written);
        replies.Record(call, version: 1, reply.Written, batch);
        replies.Trim(batch.Rows);
        var record = new FieldBuffer();
        replies.Write(record);
        batch.Rows.Put(repliesKey, record.Written);
        return Reply(reply.Written) with { Version = 1 };
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        foreach (var rows in (ReadOnlySpan<IReadOnlyList<SortedRow>>)[Conditions, Changes])
        {
            fields.Count(rows.Count);
            foreach (var row in rows) WriteRow(fields, row);
        }
        fields.Count(Deferred.Count);
        foreach (var (key, change) in Deferred)
        {
            fields.Bytes(key.Span);
            WriteRow(fields, change);
        }
    }

    private (WriteOutcome Outcome, int Condition) Apply(BatchContext batch, BucketRows bucket)
    {
        for (var i = 0; i < Conditions.Count; i++)
        {
            var (sortKey, expected) = Conditions[i];
            var exists = batch.Rows.TryGet(bucket.Sorted(PartitionKey.Key, sortKey), out var value);
            if (exists != expected is not null || !value.Span.SequenceEqual(expected)) return (WriteOutcome.ConditionFailed, i);
        }
        if (Deferred.Count > 0 && batch.Outbox.IsFull) return (WriteOutcome.OutboxFull, 0);
        var totals = new JournalTotals(batch, bucket);
        foreach (var change in Changes) totals.Apply(WriteOf(bucket, PartitionKey.Key, change));
        totals.Save();
        foreach (var changes in Deferred.GroupBy(one => batch.Ring.PartitionOf(PartitionKey with { Key = one.PartitionKey })))
        {
            batch.Outbox.Add(
                changes.Key, new DeferredRows([.. changes.Select(one => WriteOf(bucket, one.PartitionKey, one.Change))]));
        }
        return (WriteOutcome.Written, 0);
    }

    private static RowWrite WriteOf(BucketRows bucket, Key partitionKey, SortedRow change) => change.Value is null
        ? RowWrite.Delete(bucket.Sorted(partitionKey, change.SortKey))
        : RowWrite.Put(bucket.Sorted(partitionKey, change.SortKey), change.Value);

    private static SortedRow[] ReadRows(ref FieldReader reader)
    {
        var rows = new SortedRow[ReadCount(ref reader)];
        for (var i = 0; i < rows.Length; i++) rows[i] = ReadRow(ref reader);
        return rows;
    }

    private static SortedRow ReadRow(ref FieldReader reader) => new(ReadSortKey(ref reader), ReadValue(ref reader));

    private static void WriteRow(FieldBuffer fields, SortedRow row)
    {
        fields.Bytes(row.SortKey);
        WriteOptional(fields, row.Value);
    }
}

/// <summary>A sort key, and a value or its absence.</summary>
internal readonly record struct SortedRow(byte[] SortKey, byte[]? Value);

/// <summary>The values are part of the wire format.</summary>
internal enum WriteOutcome
{
    Written = 0,

    /// <summary>Nothing was changed.</summary>
    ConditionFailed = 1,

    /// <summary>Nothing was changed, because other partitions have not applied earlier deferred changes. Retry later.</summary>
    OutboxFull = 2,
}
