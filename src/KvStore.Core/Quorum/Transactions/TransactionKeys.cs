using System.Globalization;
using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// Names the records of transactions across partitions. They are ordinary keys of the partition whose batch writes them, so they
/// are replicated, repaired and handed off like any other. Their bucket is in no catalogue, so no client can address them.
/// </summary>
internal static class TransactionKeys
{
    /// <summary>
    /// The number of reservation records for each bucket and partition. They are reused, so reservations leave few tombstones,
    /// and a replica loads them quickly. Transactions that need the same record wait for each other.
    /// </summary>
    public const int ReservationsPerPartition = 64;

    public static readonly BucketName Bucket = BucketName.Create("kv.transactions");

    /// <summary>The common prefix of all reservation records.</summary>
    public static readonly BucketKey Reservations = new(Bucket, Key.Of("r"));

    public static bool Contains(BucketKey key) => key.Bucket == Bucket;

    public static bool IsReservation(BucketKey key) => Contains(key) && key.Key.Span.StartsWith(Reservations.Key.Span);

    /// <summary>Returns the reservation record of the part that is routed by a key.</summary>
    public static BucketKey ReservationOf(BucketKey routedBy) => Record(
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Reservations.Key}/{routedBy.Bucket}/{StableHash.Of(routedBy.Key.Span) % ReservationsPerPartition}"));

    public static BucketKey DecisionOf(RequestId transaction) => Record($"d/{transaction}");

    private static BucketKey Record(string name) => new(Bucket, Key.Of(name));
}
