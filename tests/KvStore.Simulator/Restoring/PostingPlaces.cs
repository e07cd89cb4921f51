using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Restoring;

/// <summary>Where <see cref="PostingClients"/> write. No other client may write there.</summary>
/// <param name="Buckets">The first also gets the plain writes, and the last is strong.</param>
/// <param name="Table">The name of the table.</param>
internal sealed record PostingPlaces(IReadOnlyList<string> Buckets, string Table)
{
    /// <summary>The places in a cluster without other clients.</summary>
    public static PostingPlaces Default { get; } =
        new([RedisCluster.Default, PostingClients.Siblings, RedisCluster.Strong], RestoredBooks.Table);

    /// <summary>The persistence ids.</summary>
    public static IReadOnlyList<string> Entities { get; } = ["e0", "e1"];

    public bool HasBucket(string bucket) => Buckets.Contains(bucket) || bucket == PostingClients.Flushed;
}
