namespace KvStore.Core.Buckets;

/// <summary>How a bucket spreads its keys over the partitions. Only keys that lie together can change at one moment.</summary>
public enum KeyPlacement : byte
{
    /// <summary>By the whole key. No two keys are sure to lie together.</summary>
    Key = 0,

    /// <summary>By the text in <c>{}</c>, or the whole key where it has none, as Redis Cluster does. Keys with one tag lie together.</summary>
    Tag = 1,

    /// <summary>All keys in one partition. The bucket is as large and as fast as one node allows.</summary>
    Together = 2,
}
