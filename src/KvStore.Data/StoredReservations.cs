using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>Reads the reservation records of a partition, from which its replica builds its <see cref="HeldParts"/>.</summary>
internal static class StoredReservations
{
    /// <summary>An empty state stands for the records that cannot be read.</summary>
    public static List<(BucketKey Record, SiblingSet State)> In(LsmStore store, PartitionId partition)
    {
        var found = new List<(BucketKey, SiblingSet)>();
        try
        {
            foreach (var record in Read(store, partition)) found.Add(record);
        }
        catch (StorageException)
        {
            // The other primaries report the same reservations, and anti-entropy restores the records.
            found.Add((PartKeys.Prefix, SiblingSet.Empty));
        }
        return found;
    }

    /// <exception cref="StorageException">A record cannot be read.</exception>
    public static List<PreparedPart> PartsIn(LsmStore store, PartitionId partition) =>
        [.. Read(store, partition).SelectMany(static record => PreparedPart.In(record.State))];

    private static IEnumerable<(BucketKey Record, SiblingSet State)> Read(LsmStore store, PartitionId partition)
    {
        using var records =
            store.NewIterator(new IterateOptions { Prefix = DataKeys.State(partition, PartKeys.Prefix), FillCache = false });
        for (records.SeekToFirst(); records.Valid; records.Next())
        {
            if (!DataKeys.TryReadState(records.Key, out _, out var name)
                || !SiblingSetCodec.TryRead(records.Value.ToArray(), out var state))
                throw new StorageException($"a reservation in {partition} is not a valid key state");
            yield return (name, state);
        }
    }
}
