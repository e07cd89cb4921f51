using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>
/// The store's own bucket in a cluster that was made from a backup. Its one key says from which, and how far the restore has come: so any machine can take it
/// up again, and the backup's folder is only read.
/// </summary>
public static class RestoreBucket
{
    public static readonly BucketName Name = BucketName.Create("kv.restore");

    public static readonly BucketKey Note = new(Name, Key.Of("note"));

    /// <summary>The one change that it is allowed.</summary>
    public static BucketChange CreationIn(BucketCatalogue buckets) => FunctionBucket.CreationIn(buckets) with { Name = Name };
}
