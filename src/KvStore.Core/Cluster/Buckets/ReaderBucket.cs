using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>The reserved strong bucket with the positions of the change feeds' named readers. The first one creates it.</summary>
internal static class ReaderBucket
{
    public static readonly BucketName Name = BucketName.Create("kv.readers");

    /// <summary>Returns the only change allowed for this bucket: its creation.</summary>
    public static BucketChange CreationIn(BucketCatalogue buckets) => TableBucket.CreationIn(buckets) with { Name = Name };

    /// <summary>Each account has its own readers, because an account that only reads must not move those of others.</summary>
    public static BucketKey KeyOf(BucketName bucket, string account, string reader) =>
        new(Name, Key.Of($"{bucket} {account} {reader}"));
}
