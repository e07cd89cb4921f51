using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>Reads the reservation records of a partition, from which its replica builds its <see cref="ReservedKeys"/>.</summary>
internal static class StoredReservations
{
    /// <summary>Returns the records of both kinds. An empty state stands for prepared parts that cannot be read.</summary>
    public static List<(BucketKey Record, SiblingSet State)> In(LsmStore store, PartitionId partition)
    {
        var found = new List<(BucketKey, SiblingSet)>();
        foreach (var prefix in new[] { PartKeys.Prefix, TransactionKeys.Reservations })
        {
            try
            {
                foreach (var record in Read(store, partition, prefix)) found.Add(record);
            }
            catch (StorageException)
            {
                // The other primaries report the same reservations, and anti-entropy restores the records.
                if (prefix == PartKeys.Prefix) found.Add((prefix, SiblingSet.Empty));
            }
        }

        return found;
    }

    /// <exception cref="StorageException">A record cannot be read.</exception>
    public static List<PreparedPart> PartsIn(LsmStore store, PartitionId partition) =>
        [.. Read(store, partition, PartKeys.Prefix).SelectMany(static record => PreparedPart.In(record.State))];

    private static IEnumerable<(BucketKey Record, SiblingSet State)> Read(LsmStore store, PartitionId partition, BucketKey prefix)
    {
        using var records =
            store.NewIterator(new IterateOptions { Prefix = DataKeys.State(partition, prefix), FillCache = false });
        for (records.SeekToFirst(); records.Valid; records.Next())
        {
            if (!DataKeys.TryReadState(records.Key, out _, out var name)
                || !SiblingSetCodec.TryRead(records.Value.ToArray(), out var state))
                throw new StorageException($"a reservation in {partition} is not a valid key state");
            yield return (name, state);
        }
    }
}
