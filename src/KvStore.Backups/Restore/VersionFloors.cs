using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Strong;

namespace KvStore.Backups.Restore;

/// <summary>
/// Makes the future versions of a restored strong bucket higher than all that the original issued after the backup. The floor is
/// the present time in microseconds, because no version grows that fast.
/// </summary>
internal static class VersionFloors
{
    private const int BatchKeys = 64;

    /// <summary>Returns the batches that raise the floor in each partition of the bucket.</summary>
    public static IEnumerable<RestoreBatch> Batches(Ring ring, BucketName name, DateTimeOffset now)
    {
        if (name.IsReserved || ring.Buckets.Find(name) is not { IsStrong: true } bucket) return [];
        return Enumerable.Range(0, int.MaxValue).Select(number => Key.Of($"floor{number}"))
            .DistinctBy(key => ring.PartitionOf(bucket.TokenOf(key)))
            .Take(bucket.Placement == KeyPlacement.Together ? 1 : ring.PartitionCount)
            .Select(key => new RestoredKey(key, [], StrongKeySet.FloorAt(now.ToUnixTimeMilliseconds())))
            .Chunk(BatchKeys).Select(keys => new RestoreBatch([.. keys], Replaces: false) { RaisesFloor = true });
    }
}
