using KvStore.Core.Buckets;
using KvStore.Core.Counting;
using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Core.SizeLimits;

/// <summary>
/// Decides for one bucket on one node when to count it, which keys to evict, and when to refuse writes. Times are milliseconds
/// of cluster time. Owned by one actor; not thread-safe.
/// <para>Invariants: (1) eviction begins only when the whole bucket is above its limit; (2) each leader evicts the same fraction
/// of its partitions' bytes.</para>
/// </summary>
internal sealed class SizeControl(BucketUse use)
{
    /// <summary>Counts begin at multiples of their period, so that all nodes see the same excess.</summary>
    public const long Tick = 250;

    /// <summary>The number of keys that are looked at for each one that is evicted.</summary>
    public const int SampleFactor = 4;

    private const double EvictDownTo = 0.95, RefuseAbove = 1.25, NearlyFull = 0.9, Burst = 0.05, FullDisk = 0.9;
    private const long BusyPeriod = 1000, UsualPeriod = 5000, IdlePeriod = 30_000, TimeToCatchUp = 1000;

    /// <summary>An odd multiplier that carries every bit of a number into the high bits.</summary>
    private const ulong Scrambler = 0x9E3779B97F4A7C15;

    private long? _countedAt, _behindSince;
    private long _writtenAtCount, _freedSinceCount, _completeAt;
    private long _recountUntil = long.MinValue;
    private long _counts;
    private bool _isCounted;
    private double _fraction, _fruitlessLaps;
    private uint _protectedColdness;
    private ulong _samples;

    /// <summary>The bytes that this node has yet to evict.</summary>
    public long Excess { get; private set; }

    /// <summary>Whether the last count has found the bucket above its limit, and the one before it had not.</summary>
    public bool HasCrossed { get; private set; }

    private long Limit => use.Bucket.MaxBytes;

    public static bool IsNearlyFull(DiskUse? disk) =>
        disk is { DataBytes: > 0 } && disk.DataBytes >= FullDisk * ((double)disk.DataBytes + disk.FreeBytes);

    /// <summary>Returns whether a count must begin now. The other nodes are assumed to lead as many writes as this one.</summary>
    public bool TryBeginCount(long now, int nodes)
    {
        var written = (double)(use.Written - _writtenAtCount) * nodes;
        // A node that has freed its share waits for the others, which may have seen no write, and count less often.
        var mayCross = (written > 0 || (_freedSinceCount > 0 && _behindSince is not null)) && use.Bytes + 4 * written > Limit;

        // Nodes learn of a lower limit at different ticks. A late one counts after the others have evicted, and so takes too
        // small a share. All of them therefore count again soon.
        mayCross |= _counts == 1 && _freedSinceCount > 0;
        mayCross |= _countedAt < _recountUntil;
        var period = mayCross && written >= Burst * Limit && use.WhyFull is null ? Tick
            : mayCross || !_isCounted ? BusyPeriod
            : written > 0 || use.Bytes > (use.Bucket.Evicts ? 0 : NearlyFull * Limit) ? UsualPeriod
            : IdlePeriod;

        // After a burst on few keys, only their leaders know that the bucket may be full.
        var isOutdated = use.TakeCrossedElsewhere() && use.Bytes <= Limit;
        if (now / period == _countedAt / period && !isOutdated) return false;

        // This count can overtake the writes that have caused it, while they are still being stored.
        if (mayCross && written >= Burst * Limit) _recountUntil = now + BusyPeriod;
        _countedAt = now;
        _writtenAtCount = use.Written;
        _freedSinceCount = 0;
        _isCounted = false;
        _counts++;
        return true;
    }

    /// <param name="bytes">The size of the bucket.</param>
    /// <param name="own">The part in the partitions that this node leads.</param>
    /// <param name="now">The current time.</param>
    /// <param name="isComplete">False if partitions are missing. Such a count lowers the size only if that lasts.</param>
    public void OnCounted(long bytes, KeyTotals own, long now, bool isComplete = true)
    {
        if (isComplete) _completeAt = now;
        _isCounted = isComplete || Math.Abs(now - _completeAt) > IdlePeriod;
        HasCrossed = bytes > Limit && use.Bytes <= Limit;
        use.Bytes = _isCounted ? bytes : Math.Max(bytes, use.Bytes);
        _behindSince = use.Bytes > RefuseAbove * Limit ? _behindSince ?? now : null;
        use.PeakBytes = Math.Max(use.PeakBytes, use.Bytes);
        if (!use.Bucket.Evicts) return;
        var hasVictims = use.Bucket.WhenFull == WhenFull.Evict || own.Expiring > 0;
        _fraction = hasVictims ? Math.Max(0, 1 - EvictDownTo * Limit / Math.Max(1, bytes)) : 0;
        // The count may have missed the evictions that ran beside it.
        var share = Math.Max(0, (long)Math.Ceiling(_fraction * own.Bytes) - _freedSinceCount);
        Excess = bytes > Limit ? share : Math.Min(Excess, share);
        if (Excess > 0) _protectedColdness = use.Recent?.ColdnessOfHottest((long)(own.Keys * (1 - _fraction) / 2)) ?? 0;
    }

    /// <summary>
    /// Returns the first keys of a sample in the bucket's order. Neighboring keys are often equally hot, so its hottest keys are
    /// spared even if the sample has no others, until a whole lap has freed nothing.
    /// </summary>
    /// <param name="sample">The next keys at the cursor.</param>
    /// <param name="laps">The fraction of this node's partitions whose end the cursor has passed meanwhile.</param>
    public List<Victim> Choose(IReadOnlyList<Victim> sample, double laps)
    {
        if (_fruitlessLaps >= 3)
        {
            Excess = 0;
            _fruitlessLaps = 0;
        }
        var minRank = _fruitlessLaps > 1 ? 0 : _protectedColdness;
        _samples++;
        _fruitlessLaps += laps;
        var left = Math.Min(Excess, sample.Sum(key => key.Bytes) * Math.Max(_fraction, 1.0 / SampleFactor));
        var chosen = new List<Victim>();
        foreach (var (key, rank) in sample.Select(key => (key, Rank: RankOf(key))).OrderByDescending(key => key.Rank))
        {
            if (left <= 0 || rank < minRank) break;
            chosen.Add(key);
            left -= key.Bytes;
        }
        return chosen;
    }

    public void OnEvicted(long bytes)
    {
        if (Excess > 0 && bytes >= Excess) _behindSince = null;
        Excess = Math.Max(0, Excess - bytes);
        _freedSinceCount += bytes;
        _fruitlessLaps = 0;
    }

    /// <summary>Ends the eviction until the next count.</summary>
    public void OnFailed()
    {
        Excess = 0;
        _isCounted = false;
    }

    /// <summary>Returns the reason to refuse writes that add data, or null. A burst that eviction absorbs is none.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="shortOfSpace">A node whose disk <see cref="IsNearlyFull"/>, or none.</param>
    public string? WhyFull(long now, NodeId shortOfSpace)
    {
        var bucket = use.Bucket;
        if (bucket.Evicts && !shortOfSpace.IsNone)
            return $"Bucket '{bucket.Name}' is a cache, and the disk of node {shortOfSpace} is 90% full. Nothing was changed. "
                + "Free disk space, or empty the bucket.";
        var isFull = bucket.Evicts ? _behindSince is { } since && Math.Abs(now - since) >= TimeToCatchUp : use.Bytes > Limit;
        if (!isFull) return null;
        return $"Bucket '{bucket.Name}' holds {use.Bytes} bytes, and its limit is {Limit}. Nothing was changed. "
            + (bucket.IsCache ? "Eviction is behind: try again, or raise the limit." : "Delete keys, or raise the limit.");
    }

    /// <summary>The key with the highest rank is evicted first.</summary>
    private ulong RankOf(Victim victim) => use.Bucket.EvictBy switch
    {
        EvictionOrder.Ttl => (ulong)(long.MaxValue - victim.ExpiresAt),
        // Each sample is shuffled differently, or the same keys would always survive.
        EvictionOrder.Random => unchecked((UseRecord.HashOf(victim.Key) ^ (_samples * Scrambler)) * Scrambler),
        _ => use.Recent!.ColdnessOf(victim.Key),
    };
}
