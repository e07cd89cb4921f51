using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Counting;

/// <summary>
/// A bucket's count in one partition, initialized by a recount and updated on each change. The recount reads a snapshot. Changes
/// after the snapshot are counted separately, and the two counts are then added. Not thread-safe.
/// </summary>
/// <param name="bucket">The bucket. Once emptied, it counts as a different bucket.</param>
/// <param name="count">The complete count, or an empty one if a recount starts now.</param>
/// <param name="isComplete">Whether the count is complete.</param>
internal sealed class MaintainedCount(BucketDefinition bucket, KeyCount count, bool isComplete)
{
    /// <summary>
    /// The time for which an estimate may include an expired key, in milliseconds. It limits how often monitoring causes a
    /// recount.
    /// </summary>
    public const long EstimateSlack = 60_000;

    public BucketDefinition Bucket => bucket;

    public KeyCount Count => count;

    public bool IsComplete { get; private set; } = isComplete;

    /// <summary>
    /// Whether the due index lists every counted key at its expiry. The totals then suffice to resume the count at a later time.
    /// Null if that has not been checked.
    /// </summary>
    public bool? HasDueIndex { get; set; }

    /// <summary>Whether the bucket still exists and has not been emptied.</summary>
    public bool IsOf(BucketCatalogue buckets) => buckets.Find(bucket.Name)?.CreatedAt == bucket.CreatedAt;

    /// <summary>
    /// Applies a change. Time does not advance until the recount arrives, because only counts with the same time can be added.
    /// </summary>
    public void Change(Key key, CountedKey before, CountedKey after, long now) =>
        count.Change(key, before, after, IsComplete ? now : count.AsOf);

    public void Complete(KeyCount recounted)
    {
        Invariant.Check(!IsComplete);
        count.Join(recounted);
        IsComplete = true;
    }

    /// <summary>
    /// Returns the current totals, or null if a recount is needed because too many keys have expired or the clock was set back.
    /// </summary>
    public KeyTotals? At(long now, bool isEstimate)
    {
        Invariant.Check(IsComplete);
        count.Advance(now);
        return Math.Abs(now - count.AsOf) <= (isEstimate ? EstimateSlack : 0) ? count.Total : null;
    }
}
