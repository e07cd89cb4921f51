using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Journals;

/// <summary>
/// Deletes a page of the oldest events of a persistence id, with their index entries. The caller repeats it until it is complete.
/// </summary>
/// <param name="PartitionKey">The slice.</param>
/// <param name="IndexesAll">The journal's <see cref="JournalLayout.IndexesAll"/>.</param>
/// <param name="Id">The persistence id.</param>
/// <param name="To">The last sequence number to delete. It must not exceed the highest one that the caller has read, or a late
/// request would delete newer events.</param>
internal sealed record DeleteEvents(BucketKey PartitionKey, bool IndexesAll, Key Id, long To) : FencedRequest(PartitionKey, Id)
{
    private const int PageCost = 2 << 20;

    public override bool MayStoreValue => false;

    public override bool Scans => true;

    public static DeleteEvents Read(ref FieldReader reader)
    {
        var request = new DeleteEvents(
            ReadPartitionKey(ref reader), reader.Flag(), JournalKeys.ReadName(ref reader), reader.Count(long.MaxValue));
        reader.Require(JournalKeys.SliceNumberOf(request.PartitionKey.Key) is not null);
        return request;
    }

    public static DeleteOutcome ReadReply(ReadOnlyMemory<byte> reply) => (DeleteOutcome)reply.Span[0];

    /// <summary>Returns the sequence number that it has reached. The caller stores the head and sends the updates.</summary>
    public long DeletePage(BatchContext batch, BucketRows bucket, JournalHead head, IndexUpdates updates)
    {
        var slice = PartitionKey.Key;
        var to = Math.Min(To, head.Highest);
        var range = new RowRange(
            bucket.Sorted(slice, JournalKeys.AfterEvent(Id, head.DeletedTo)),
            bucket.Sorted(slice, JournalKeys.AfterEvent(Id, to)));
        var keys = new List<(byte[] Key, int Bytes)>();
        var cost = 0L;
        var reached = to;
        foreach (var row in batch.Rows.Scan(range))
        {
            var deleted = JournalEvent.Decode(JournalKeys.NumberOf(row.Key), row.Value, out var chunk);
            if (cost >= PageCost)
            {
                reached = deleted.SequenceNr - 1;
                break;
            }
            updates.AddEvent(chunk, Id, deleted, bytes: 0);
            keys.Add((row.Key, row.Value.Length));
            cost += deleted.CostFor(Id);
        }
        var totals = new JournalTotals(batch, bucket);
        foreach (var (key, bytes) in keys) totals.Remove(key, bytes);
        totals.Save();
        batch.BytesRead += cost;
        return reached;
    }

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        var slice = PartitionKey.Key;
        var headKey = bucket.Sorted(slice, JournalKeys.Head(Id));
        var head = JournalHead.Decode(batch.Rows.TryGet(headKey, out var stored) ? stored : default);
        var to = Math.Min(To, head.Highest);
        if (to <= head.DeletedTo) return Reply(DeleteOutcome.Complete);
        if (IsStale(batch, bucket)) return Reply(DeleteOutcome.Fenced);
        if (batch.Outbox.IsFull) return Reply(DeleteOutcome.IndexBehind);

        var updates = new IndexUpdates(JournalKeys.SliceNumberOf(slice)!.Value, IndexesAll);
        var reached = DeletePage(batch, bucket, head, updates);
        batch.Rows.Put(headKey, (head with { DeletedTo = reached }).Encode());
        return Reply(reached == to ? DeleteOutcome.Complete : DeleteOutcome.Partial) with
        {
            Version = 1,
            Hold = updates.Send(batch, bucket, removes: true),
        };
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Flag(IndexesAll);
        fields.Bytes(Id.Span);
        fields.Count(To);
    }

    private static LogResult Reply(DeleteOutcome outcome) => Reply(new[] { (byte)outcome });
}

/// <summary>The values are part of the wire format.</summary>
internal enum DeleteOutcome
{
    Complete = 0,

    /// <summary>There is more to delete.</summary>
    Partial = 1,

    /// <summary>Nothing was changed, because the outbox is full.</summary>
    IndexBehind = 2,

    /// <summary>Nothing was changed, because the sender is stale. Only a request with a fence gets it.</summary>
    Fenced = 3,
}
