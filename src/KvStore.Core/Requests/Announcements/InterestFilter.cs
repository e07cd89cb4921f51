using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// A counting filter with which the write path skips the keys that no node is interested in. It has false positives, but no
/// false negatives. One <see cref="Announcer"/> changes it; any thread may read it.
/// </summary>
internal sealed class InterestFilter
{
    private const int Slots = 1 << 16;

    /// <summary>Null while there is no interest.</summary>
    private volatile int[]? _counts;
    private volatile int _inAnyBucket;
    private volatile int _inExpiries;
    private int _total;

    public bool IsEmpty => _counts is null;

    public bool HasExpiries => _inExpiries > 0;

    public bool MayContain(BucketKey key) => _counts is { } counts && !StagingKeys.Contains(key.Key.Span)
        && (_inAnyBucket > 0 || Volatile.Read(ref counts[SlotOf(key)]) > 0
            || Volatile.Read(ref counts[SlotOf(key with { Key = default })]) > 0);

    /// <summary>Adds an interest with 1, or removes it with -1. A prefix stands for its whole bucket.</summary>
    public void Change(Interest interest, int change)
    {
        var counts = _counts ?? new int[Slots];
        if (interest.Kind == InterestKind.Expiries) _inExpiries += change;
        else if (interest.Bucket == Interest.AnyBucket) _inAnyBucket += change;
        else
            Interlocked.Add(
                ref counts[SlotOf(new BucketKey(interest.Bucket, interest.Kind == InterestKind.Key ? interest.Name : default))],
                change);
        _counts = (_total += change) > 0 ? counts : null;
    }

    public void Clear()
    {
        _counts = null;
        _inAnyBucket = 0;
        _inExpiries = 0;
        _total = 0;
    }

    /// <summary>A false positive causes a message, so a hash that differs per process would break a seed's replay.</summary>
    private static int SlotOf(BucketKey key) =>
        (int)(StableHash.Of(key.Key.Span, StableHash.Of(MemoryMarshal.AsBytes(key.Bucket.Value.AsSpan()))) % Slots);
}
