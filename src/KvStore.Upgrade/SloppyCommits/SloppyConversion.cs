using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Upgrade.SloppyCommits;

/// <summary>
/// Ends the sloppy commits of a stopped cluster. It runs the reserved parts of committed transactions, and drops all others.
/// Not thread-safe.
/// <para>Invariants: (1) a part's results and the end of its reservation are first stored in one batch, as the earlier releases
/// stored them, so no part runs twice; (2) that batch also lists the keys that the other primaries must get; (3) no decision is
/// deleted while a reservation remains.</para>
/// </summary>
/// <param name="members">The members.</param>
/// <param name="ring">The ring after the conversion.</param>
internal sealed class SloppyConversion(IReadOnlyList<StoppedNode> members, Ring ring)
{
    private readonly Dictionary<PartitionId, StoppedPartition> _partitions = [];

    /// <param name="keepsDecisions">Whether a member is missing, whose reservations may need them.</param>
    public void Run(bool keepsDecisions)
    {
        foreach (var (partition, record) in RecordsOf(SloppyRecords.Reservations)) End(partition, record);
        foreach (var (key, _) in members.SelectMany(node => node.Store.Scan(StoppedNode.WorkArea)))
        {
            var isKey = DataKeys.TryReadState(key.AsSpan(StoppedNode.WorkArea.Length), out var partition, out var name);
            if (isKey && ring.Buckets.Find(name.Bucket) is { } bucket) PartitionAt(partition).Repair(bucket, name.Key);
        }
        if (keepsDecisions) return;
        foreach (var (partition, record) in RecordsOf(SloppyRecords.Decisions))
            Delete(partition, record, new OfflineChange(partition, partition.WriterFor([]), ring), new WriteBatch());
    }

    private void End(StoppedPartition partition, BucketKey record)
    {
        // A part may have run on only one primary. A copy that still has its reservation tells which keys the others lack.
        var seen = members.SelectMany(node => SloppyRecords.In(node.Store, partition.Id, SloppyRecords.Reservations))
            .Where(copy => copy.Key == record.Key).SelectMany(copy => SloppyReservation.In(copy.State, ring)).ToList();
        var batch = new WriteBatch();
        foreach (var reservation in seen)
            ListForRepair(batch, reservation, reservation.Keys.Concat(KeysOfCommit(reservation) ?? []));

        var change = new OfflineChange(partition, partition.WriterFor(seen.ConvertAll(one => one.Bucket)), ring);
        var open = SloppyReservation.In(partition.Merged(SloppyRecords.BucketIn(ring), record.Key), ring);
        foreach (var reservation in open.Where(one => !one.IsDeciding && KeysOfCommit(one) is not null))
            ListForRepair(batch, reservation, change.Commit(reservation));
        Delete(partition, record, change, batch);
    }

    private void Delete(StoppedPartition partition, BucketKey record, OfflineChange change, WriteBatch batch)
    {
        change.Delete(record);
        change.Store(batch);
        partition.Repair(SloppyRecords.BucketIn(ring), record.Key);
    }

    private void ListForRepair(WriteBatch batch, SloppyReservation reservation, IEnumerable<Key> keys)
    {
        foreach (var name in keys.Select(key => new BucketKey(reservation.Bucket.Name, key)))
            batch.Put([.. StoppedNode.WorkArea, .. DataKeys.State(ring.PartitionOf(name), name)], []);
    }

    private Key[]? KeysOfCommit(SloppyReservation reservation)
    {
        var decider = PartitionAt(ring.PartitionOf(new BucketKey(reservation.Bucket.Name, reservation.Decider)));
        var decision = decider.Merged(SloppyRecords.BucketIn(ring), SloppyRecords.DecisionOf(reservation.Transaction));
        return SloppyRecords.KeysOfCommit(decision);
    }

    /// <summary>Lists the records of one kind that any member has not deleted.</summary>
    private List<(StoppedPartition Partition, BucketKey Record)> RecordsOf(string kind) =>
    [
        .. from partition in ring.Partitions
           from key in members.SelectMany(node => SloppyRecords.In(node.Store, partition, kind)).Select(one => one.Key).Distinct()
           select (PartitionAt(partition), new BucketKey(TransactionKeys.Bucket, key)),
    ];

    private StoppedPartition PartitionAt(PartitionId id) =>
        _partitions.TryGetValue(id, out var known) ? known : _partitions[id] = new StoppedPartition(members, ring, id);
}
