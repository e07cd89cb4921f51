using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Journals;

/// <summary>
/// Erases a page of a persistence id's events and snapshots, and finally its head. The caller repeats it until it is complete. A
/// tombstone under the id's hash takes the head's place, and uses one sequence number: all state from before the purge has a
/// lower one, and is refused.
/// <para>Invariants: (1) from the first page to the last, the id takes no claim, event or snapshot; (2) a late request erases
/// nothing that was stored after the purge; (3) it reports completion only when the indexes have removed their entries.</para>
/// </summary>
/// <param name="PartitionKey">The slice.</param>
/// <param name="IndexesAll">The journal's <see cref="JournalLayout.IndexesAll"/>.</param>
/// <param name="Id">The persistence id.</param>
/// <param name="Follows">To begin a purge, the sequence number of the id's tombstone, or 0 if it has none. Null only continues
/// a purge that has begun.</param>
internal sealed record PurgeEntity(BucketKey PartitionKey, bool IndexesAll, Key Id, long? Follows) : SortedRequest(PartitionKey)
{
    public override bool IsRead => false;

    public override bool MayStoreValue => false;

    public override bool Scans => true;

    public static PurgeEntity Read(ref FieldReader reader)
    {
        var request = new PurgeEntity(
            ReadPartitionKey(ref reader), reader.Flag(), JournalKeys.ReadName(ref reader),
            reader.Flag() ? reader.Count(long.MaxValue) : null);
        reader.Require(JournalKeys.SliceNumberOf(request.PartitionKey.Key) is not null);
        return request;
    }

    public static DeleteOutcome ReadReply(ReadOnlyMemory<byte> reply) => DeleteEvents.ReadReply(reply);

    /// <summary>Returns the sequence number that the last purge of an id has used, or 0 if there was none.</summary>
    public static long NumberOf(BatchContext batch, BucketRows bucket, Key slice, Key id) =>
        batch.Rows.TryGet(bucket.Sorted(slice, JournalKeys.Tombstone(id)), out var row) ? JournalHead.Decode(row).Highest : 0;

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        var slice = PartitionKey.Key;
        var rows = batch.Rows;
        var headKey = bucket.Sorted(slice, JournalKeys.Head(Id));
        var tombstoneKey = bucket.Sorted(slice, JournalKeys.Tombstone(Id));
        var head = JournalHead.Decode(rows.TryGet(headKey, out var stored) ? stored : default);
        var tombstone = JournalHead.Decode(rows.TryGet(tombstoneKey, out stored) ? stored : default);
        if (!head.IsPurged && Follows != tombstone.Highest)
        {
            // Only a batch that changes rows deletes the delivered outbox entries, which contain the id.
            if (tombstone.Highest > 0 && batch.Agenda.HasOutbox) rows.Put(tombstoneKey, tombstone.Encode());
            return Complete(batch);
        }
        if (batch.Outbox.IsFull) return Reply(new[] { (byte)DeleteOutcome.IndexBehind });

        var snapshots = new SnapshotRows(batch, bucket, slice, Id);
        if (!head.IsPurged) rows.Put(tombstoneKey, TombstoneAfter(head, tombstone, snapshots).Encode());
        var updates = new IndexUpdates(JournalKeys.SliceNumberOf(slice)!.Value, IndexesAll);
        var hasSnapshots = snapshots.DeletePage(SnapshotCriteria.All);
        var reached = new DeleteEvents(PartitionKey, IndexesAll, Id, head.Highest).DeletePage(batch, bucket, head, updates);
        var isPartial = hasSnapshots || reached < head.Highest;
        if (isPartial) rows.Put(headKey, (head with { DeletedTo = reached, LastWrite = JournalHead.Purge }).Encode());
        else
        {
            rows.Delete(headKey);
            updates.Add(JournalKeys.PersistenceIds, head.FirstChunk, new IndexEntry(Id, SequenceNr: 0, Bytes: 0));
        }
        var hold = updates.Send(batch, bucket, removes: true);
        return isPartial ? Reply(new[] { (byte)DeleteOutcome.Partial }) with { Version = 1, Hold = hold } : Complete(batch);
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Flag(IndexesAll);
        fields.Bytes(Id.Span);
        fields.Flag(Follows is not null);
        if (Follows is { } number) fields.Count(number);
    }

    private static LogResult Complete(BatchContext batch) => Reply(new[] { (byte)DeleteOutcome.Complete }) with
    {
        Version = 1,
        Hold = new ReplyHold.UntilDelivered(batch.Outbox.Newest, IsRequired: true),
    };

    /// <summary>The new generation supersedes the claims that are in flight.</summary>
    private static JournalHead TombstoneAfter(JournalHead head, JournalHead earlier, SnapshotRows snapshots)
    {
        var newest = snapshots.Matching(SnapshotCriteria.All).FirstOrDefault();
        long[] used = [head.Highest, earlier.Highest, newest?.SequenceNr ?? 0, snapshots.Upload?.SequenceNr ?? 0];
        var number = Math.Min(used.Max(), long.MaxValue - 1) + 1;
        return new JournalHead(
            number, DeletedTo: number, JournalHead.Purge, FirstChunk: 0, Math.Max(head.Generation, earlier.Generation) + 1);
    }
}
