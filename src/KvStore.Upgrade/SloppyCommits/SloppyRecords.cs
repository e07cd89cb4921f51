using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Upgrade.SloppyCommits;

/// <summary>Finds and decodes the reservations and decisions of sloppy commits, which are keys of an internal bucket.</summary>
internal static class SloppyRecords
{
    public const string Reservations = "r/", Decisions = "d/";

    private const ulong Committed = 2;

    /// <summary>Stands for the records' bucket, which is in no catalogue.</summary>
    public static BucketDefinition BucketIn(Ring ring) => new(
        TransactionKeys.Bucket, RingEpoch.None, BucketPolicy.Siblings, Quorum.OfMajorities(ring.Replicas, sloppy: true), null);

    public static Key DecisionOf(RequestId transaction) => Key.Of($"{Decisions}{transaction}");

    /// <summary>Enumerates a partition's records of one kind that have not been deleted.</summary>
    /// <param name="store">A node's engine.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="kind"><see cref="Reservations"/> or <see cref="Decisions"/>.</param>
    public static IEnumerable<(Key Key, SiblingSet State)> In(LsmStore store, PartitionId partition, string kind)
    {
        if (StoredCopy.HasStaleKeys(store, partition)) yield break;
        foreach (var (key, value) in store.Scan(DataKeys.State(partition, new BucketKey(TransactionKeys.Bucket, Key.Of(kind)))))
        {
            if (!DataKeys.TryReadState(key, out _, out var name) || !SiblingSetCodec.TryRead(value, out var state)) continue;
            if (state.Siblings.ToArray().Any(sibling => !sibling.IsTombstone)) yield return (name.Key, state);
        }
    }

    public static bool HasReservations(LsmStore store, Ring ring) =>
        ring.Partitions.Any(partition => HasReservations(store, ring, partition));

    /// <summary>
    /// Returns the keys that the deciding part has changed, or null if the transaction has not committed. A commit wins over a
    /// concurrent abort, and counts after its expiry, because that part has run.
    /// </summary>
    public static Key[]? KeysOfCommit(SiblingSet decision)
    {
        foreach (var sibling in decision.Siblings)
        {
            var fields = new FieldReader(sibling.Value);
            if (fields.Number() != Committed) continue;
            var keys = fields.Keys();
            return fields.IsDone ? keys : [];
        }
        return null;
    }

    private static bool HasReservations(LsmStore store, Ring ring, PartitionId partition)
    {
        try
        {
            return In(store, partition, Reservations).Any(record => SloppyReservation.In(record.State, ring).Any());
        }
        catch (CorruptionException)
        {
            // A scan also fails on the blocks of neighboring keys, which a running node heals. The other primaries have the same
            // reservations.
            return false;
        }
    }
}
