using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.SizeLimits;

/// <summary>What the requests on a bucket and its <see cref="SizeControl"/> tell each other on one node. Thread-safe.</summary>
/// <param name="bucket">The bucket, as of the last change of its limit.</param>
/// <param name="recent">Null unless the bucket evicts by use.</param>
internal sealed class BucketUse(BucketDefinition bucket, UseRecord? recent)
{
    private volatile string? _whyFull;
    private long _written;
    private bool _isCrossedElsewhere;

    public BucketDefinition Bucket => bucket;

    public UseRecord? Recent => recent;

    /// <summary>The record in which reads count; null if they do not.</summary>
    public UseRecord? Reads { get; } = bucket.EvictBy == EvictionOrder.Lrm ? null : recent;

    /// <summary>The reason to refuse writes that add data, or null.</summary>
    public string? WhyFull
    {
        get => _whyFull;
        set => _whyFull = value;
    }

    /// <summary>The size of the whole bucket at its last count.</summary>
    public long Bytes { get; set; }

    /// <summary>The largest <see cref="Bytes"/> since the node started or the limit changed.</summary>
    public long PeakBytes { get; set; }

    /// <summary>The tombstones in the partitions that this node leads, at their last sweep.</summary>
    public long Tombstones { get; set; }

    /// <summary>The bytes of all writes that this node has led or refused.</summary>
    public long Written => Volatile.Read(ref _written);

    public bool IsOf(BucketDefinition? other) => other is not null
        && other.MaxBytes == bucket.MaxBytes && other.WhenFull == bucket.WhenFull && other.CreatedAt == bucket.CreatedAt
        && other.EvictBy == bucket.EvictBy;

    /// <summary>Records that another node has found the bucket above its limit.</summary>
    public void OnCrossedElsewhere() => Volatile.Write(ref _isCrossedElsewhere, true);

    /// <summary>Returns whether <see cref="OnCrossedElsewhere"/> was called since the last time.</summary>
    public bool TakeCrossedElsewhere() => Interlocked.Exchange(ref _isCrossedElsewhere, false);

    /// <summary>Records a write. Returns the reason to refuse it, or null.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="growth">The bytes that it may add; 0 or less if it adds none.</param>
    public string? OnWrite(Key key, long growth)
    {
        recent?.Touch(key);
        return OnGrowth(growth);
    }

    /// <summary>Records that a command has changed a key. Where reads count, the command has counted as one already.</summary>
    public void OnChanged(Key key)
    {
        if (Reads is null) recent?.Touch(key);
    }

    /// <summary>Records the bytes that a write or a command adds. Returns the reason to refuse them, or null.</summary>
    public string? OnGrowth(long growth)
    {
        Interlocked.Add(ref _written, Math.Max(1, growth));
        return growth > 0 ? _whyFull : null;
    }
}
