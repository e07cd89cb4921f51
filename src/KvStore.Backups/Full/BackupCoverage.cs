using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Backups.Full;

/// <summary>A <see cref="CopyCoverage"/> as messages for the user.</summary>
/// <param name="Gaps">Describes the missing data. If there is any, the copies do not form a backup.</param>
/// <param name="Doubts">Describes where an acknowledged write may be missing.</param>
internal sealed record BackupCoverage(IReadOnlyList<string> Gaps, IReadOnlyList<string> Doubts)
{
    public static BackupCoverage Of(Ring ring, IEnumerable<(NodeId Node, IReadOnlyList<int> WholePartitions)> copies)
    {
        var buckets = CopyCoverage.Of(ring,
            copies.GroupBy(copy => copy.Node).ToDictionary(
                node => node.Key, IReadOnlySet<int> (node) => node.SelectMany(copy => copy.WholePartitions).ToHashSet()));
        return new BackupCoverage(
            [.. Places(buckets, bucket => bucket.Missing.Count).Select(place => $"There is no complete copy of {place}.")],
            [.. Places(buckets, bucket => bucket.Unsure.Count)
                .Select(place => $"There are too few copies of {place}: confirmed writes may be missing.")]);
    }

    private static IEnumerable<string> Places(IEnumerable<CopyCoverage> buckets, Func<CopyCoverage, int> partitions) =>
        from bucket in buckets
        group bucket.Bucket by partitions(bucket) into alike
        where alike.Key > 0
        select $"{alike.Key} {(alike.Key == 1 ? "partition" : "partitions")} of {(alike.Count() == 1 ? "bucket" : "buckets")} "
            + $"{string.Join(", ", alike)}";
}
