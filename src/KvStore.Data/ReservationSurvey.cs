using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Core.Transactions;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>Finds out which decisions the reservations in a node's engine may still need. It blocks on the disk.</summary>
internal static class ReservationSurvey
{
    /// <summary>
    /// Returns the earliest start of a transaction with a reservation in some partitions: <see cref="long.MaxValue"/> if there is
    /// none, and 0 if they cannot be read. No crash brings back a reservation that it has found to have ended.
    /// </summary>
    public static long OldestIn(LsmStore store, Ring ring, IEnumerable<PartitionId> partitions)
    {
        try
        {
            var oldest = partitions.SelectMany(one => InReplica(store, ring, one).Concat(InLog(store, ring, one)))
                .Select(name => name.StartedAt).DefaultIfEmpty(long.MaxValue).Min();
            store.Sync();
            return oldest;
        }
        catch (Exception failure) when (failure is StorageException or RowsUnavailableException)
        {
            return 0;
        }
    }

    private static IEnumerable<TransactionName> InReplica(LsmStore store, Ring ring, PartitionId partition) =>
        from part in StoredReservations.PartsIn(store, partition)
        where part.IsValidIn(ring.Buckets.Find(part.Bucket))
        select part.Name;

    /// <summary>The open batch may or may not be chosen, so it can add a reservation here, but not end one.</summary>
    private static IEnumerable<TransactionName> InLog(LsmStore store, Ring ring, PartitionId partition)
    {
        using var snapshot = store.Snapshot();
        var log = new StoredLog(store, new LogKeys(partition), snapshot);
        if (log.ReadState() is not { } state) return [];
        if (!state.IsComplete) throw new RowsUnavailableException(RowsProblem.ReadFailed);
        var held = StrongReservation.In(log);
        if (!state.Accepted.IsNone)
            held.AddRange(StrongReservation.In(RowDraft.Of(log, [log.ReadBatch(state.Applied.Slot + 1).Writes])));
        return held.Where(one => one.IsValidIn(ring)).Select(one => one.Transaction);
    }
}
