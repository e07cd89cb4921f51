using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// The bucket of the records of <see cref="PreparedPart"/>s. They are ordinary keys of the partition whose batch writes them, so
/// they are replicated, repaired and handed off like any other. Their bucket is in no catalogue, so no client can address them.
/// </summary>
internal static class TransactionKeys
{
    public static readonly BucketName Bucket = BucketName.Create("kv.transactions");

    public static bool Contains(BucketKey key) => key.Bucket == Bucket;
}
