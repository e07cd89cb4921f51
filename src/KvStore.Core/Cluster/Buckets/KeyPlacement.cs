namespace KvStore.Core.Buckets;

/// <summary>
/// The way a bucket distributes its keys over the partitions. Only keys in one partition can change atomically.
/// </summary>
public enum KeyPlacement : byte
{
    /// <summary>By the whole key. No two keys are guaranteed to share a partition.</summary>
    Key = 0,

    /// <summary>
    /// By the text in <c>{}</c>, or the whole key if it has none, as in Redis Cluster. Keys with the same tag share a partition.
    /// </summary>
    Tag = 1,

    /// <summary>All keys in one partition. One node's capacity and throughput limit the bucket.</summary>
    Together = 2,
}
