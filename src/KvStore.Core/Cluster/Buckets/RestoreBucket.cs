using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>
/// The reserved bucket of a cluster that was restored from a backup. Its single key identifies the backup and records the
/// progress, so any machine can resume the restore without writing to the backup's folder.
/// </summary>
internal static class RestoreBucket
{
    public static readonly BucketName Name = BucketName.Create("kv.restore");

    public static readonly BucketKey Note = new(Name, Key.Of("note"));

    /// <summary>Returns the only change allowed for this bucket: its creation.</summary>
    public static BucketChange CreationIn(BucketCatalogue buckets) => FunctionBucket.CreationIn(buckets) with { Name = Name };
}
