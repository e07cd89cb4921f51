using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>The cluster that an import from a server writes to. Thread-safe.</summary>
/// <param name="Client">The connection.</param>
/// <param name="Mapping">Assigns the keys to buckets.</param>
/// <param name="Began">The epoch of the ring when the import began.</param>
/// <param name="Timeout">The time for which a request is retried, and for which the last steps wait out a failure.</param>
internal sealed record FollowTarget(KvClient Client, KeyMapping Mapping, RingEpoch Began, TimeSpan Timeout)
{
    public Task<Ring> Ring() => Client.GetRingAsync();

    /// <summary>Returns the bucket of a selected key.</summary>
    public BucketDefinition BucketOf(Ring ring, SourceKey key) => Check(ring, Mapping.BucketOf(key)!.Value);

    /// <summary>Returns the buckets of the keys of these databases, and checks them against the latest ring.</summary>
    public async Task<List<BucketName>> CheckAll(IEnumerable<int> databases, CancellationToken cancelled)
    {
        var ring = await Client.RequireRing(isFresh: true, cancelled);
        return [.. Mapping.BucketsOf(databases).Select(name => Check(ring, name).Name)];
    }

    /// <exception cref="TransferAbortedException">The bucket would not keep the keys, or may have lost earlier ones.</exception>
    private BucketDefinition Check(Ring ring, BucketName name)
    {
        var bucket = TargetBuckets.ToWrite(ring.Buckets, name);
        if (ring.Buckets.Admits(name, Began)) return bucket;
        throw new TransferAbortedException(
            $"Bucket '{name}' was emptied or created after the import began, so it may lack keys. Add --restart.");
    }
}
