using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>
/// The reserved strong bucket whose rows hold all DynamoDB tables. It has no keys, so the other ports see nothing in it. It is
/// created by the first request on tables, and is never altered, emptied or dropped.
/// </summary>
internal static class TableBucket
{
    public static readonly BucketName Name = BucketName.Create("kv.tables");

    /// <summary>Returns the only change allowed for this bucket: its creation.</summary>
    public static BucketChange CreationIn(BucketCatalogue buckets) =>
        new BucketChange.Create(
            Name, BucketPolicy.Strong, Quorum.OfMajorities(buckets.Find(BucketName.Default)!.Quorum.N, sloppy: false))
        {
            Placement = KeyPlacement.Key,
        };
}
