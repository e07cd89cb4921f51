namespace KvStore.Core.Buckets;

/// <summary>What a bucket does above its <see cref="BucketDefinition.MaxBytes"/>.</summary>
public enum WhenFull : byte
{
    /// <summary>Refuses the writes that add data.</summary>
    Refuse = 0,

    /// <summary>Deletes keys, by default those that were least recently used.</summary>
    Evict = 1,

    /// <summary>As <see cref="Evict"/>, but only keys that have an expiry.</summary>
    EvictExpiring = 2,
}
