namespace KvStore.Core.Buckets;

/// <summary>The reason why a bucket change is refused.</summary>
internal enum BucketProblem
{
    /// <summary>A bucket of that name already exists.</summary>
    Exists = 1,

    /// <summary>No bucket of that name exists.</summary>
    Unknown = 2,

    /// <summary>N cannot be changed.</summary>
    CopiesFixed = 3,

    /// <summary>The bucket is reserved by the store.</summary>
    Reserved = 4,

    /// <summary>A number, the policy or the time to live is not allowed.</summary>
    Invalid = 5,

    /// <summary>The cluster has the maximum number of buckets.</summary>
    TooMany = 6,

    /// <summary>Partitions are moving, and their transfers may carry keys that the change would delete.</summary>
    Moving = 7,
}
