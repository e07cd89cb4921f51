using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.SizeLimits;

/// <summary>A node's <see cref="BucketUse"/> of each bucket that has a size limit. One writer; any thread may read.</summary>
internal sealed class BucketUses
{
    private volatile Dictionary<BucketName, BucketUse> _byName = [];
    private long _evictedKeys;

    public IEnumerable<BucketUse> All => _byName.Values;

    /// <summary>The keys that this node has evicted since it started.</summary>
    public long EvictedKeys => Volatile.Read(ref _evictedKeys);

    public void OnEvicted() => Interlocked.Increment(ref _evictedKeys);

    /// <summary>Returns null if the bucket has no limit, or has just been emptied or given another.</summary>
    public BucketUse? Of(BucketDefinition? bucket) =>
        bucket is { MaxBytes: > 0 } && _byName.TryGetValue(bucket.Name, out var use) && use.IsOf(bucket) ? use : null;

    public void OnCrossedElsewhere(BucketName bucket) => _byName.GetValueOrDefault(bucket)?.OnCrossedElsewhere();

    /// <summary>Returns null unless reads decide which keys the bucket evicts.</summary>
    public UseRecord? RecentIn(BucketName bucket) =>
        _byName is { Count: > 0 } all && all.TryGetValue(bucket, out var use) ? use.Reads : null;

    /// <param name="ring">The current ring.</param>
    /// <param name="memoryBytes">The memory for all records of use.</param>
    public void Follow(Ring ring, long memoryBytes)
    {
        var limited = ring.Buckets.Limited;
        var share = memoryBytes / Math.Max(1, limited.Count(bucket => bucket.Evicts));
        _byName = limited.ToDictionary(bucket => bucket.Name, bucket =>
        {
            var recent = RecordFor(bucket, share);
            return Of(bucket) is { } known && known.Recent == recent ? known : new BucketUse(bucket, recent);
        });
    }

    private UseRecord? RecordFor(BucketDefinition bucket, long memoryBytes)
    {
        if (!bucket.Evicts || bucket.EvictBy is EvictionOrder.Random or EvictionOrder.Ttl) return null;
        var slots = UseRecord.SlotsFor(bucket.MaxBytes, memoryBytes);
        // A lower limit evicts many keys at once, so it must not forget which are in use.
        if (_byName.GetValueOrDefault(bucket.Name) is { Recent: { } kept } old && old.Bucket.EvictBy == bucket.EvictBy)
        {
            var fits = kept.Slots >= slots && kept.Slots <= UseRecord.SlotsFor(long.MaxValue, memoryBytes);
            if (fits) return kept;
        }
        return bucket.EvictBy == EvictionOrder.Lfu ? new FrequentUse(slots) : new RecentUse(slots);
    }
}

/// <summary>A <see cref="UseRecord"/> in which a key's coldness is the number of uses of all keys since its last one.</summary>
internal sealed class RecentUse(int slots) : UseRecord(slots)
{
    private readonly uint[] _stamps = new uint[slots];
    private uint _now;

    public override void Touch(ulong hash)
    {
        var (first, second) = SlotsOf(hash);
        _stamps[first] = _stamps[second] = unchecked(++_now);
    }

    /// <summary>A race can set the time back a little, so a stamp just ahead of it is new.</summary>
    protected override uint ColdnessAt(int slot)
    {
        var stamp = _stamps[slot];
        var age = unchecked(_now - stamp);
        return stamp == 0 ? uint.MaxValue : age > uint.MaxValue - ushort.MaxValue ? 0 : age;
    }
}
