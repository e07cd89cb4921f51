using System.Collections.Concurrent;
using System.Globalization;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Requests are routed by key. These keys address a <see cref="RowRequest"/> to a partition as a whole. Their bucket is in no
/// catalogue, and they are never stored. Thread-safe.
/// </summary>
internal static class PartitionKeys
{
    private static readonly BucketName Bucket = BucketName.Create("kv.log");

    private static readonly ConcurrentDictionary<int, BucketKey[]> ByPartitionCount = new();

    public static BucketKey Of(PartitionId partition, int partitionCount) =>
        ByPartitionCount.GetOrAdd(partitionCount, Search)[partition.Value];

    /// <summary>Returns the definition by which such a request is routed.</summary>
    public static BucketDefinition In(Ring ring) =>
        new(Bucket, RingEpoch.None, BucketPolicy.Strong, Quorum.OfMajorities(ring.Replicas, sloppy: false), null);

    private static BucketKey[] Search(int partitionCount)
    {
        var keys = new BucketKey[partitionCount];
        var missing = partitionCount;
        for (var number = 0; missing > 0; number++)
        {
            var key = new BucketKey(Bucket, Key.Of(number.ToString(CultureInfo.InvariantCulture)));
            ref var found = ref keys[Token.Of(key).PartitionOf(partitionCount).Value];
            if (found.Key.IsNone)
            {
                found = key;
                missing--;
            }
        }
        return keys;
    }
}
