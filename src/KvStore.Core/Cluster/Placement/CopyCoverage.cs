using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>The extent to which copies of some nodes' disks cover one bucket. Immutable.</summary>
/// <param name="Bucket">The bucket's name.</param>
/// <param name="Missing">The partitions that have no complete primary among the copies.</param>
/// <param name="Unsure">The partitions that have one, but for which the remaining nodes alone could have acknowledged a
/// write.</param>
internal sealed record CopyCoverage(BucketName Bucket, IReadOnlyList<PartitionId> Missing, IReadOnlyList<PartitionId> Unsure)
{
    /// <summary>
    /// Returns the coverage of each bucket. The default bucket's result also applies to the implicit buckets, unless each of them
    /// is placed in a single partition.
    /// </summary>
    /// <param name="ring">The ring under which the copies were taken.</param>
    /// <param name="copies">The copied nodes, whose copies include their hinted data, and the partitions that are complete on
    /// each.</param>
    public static IReadOnlyList<CopyCoverage> Of(Ring ring, IReadOnlyDictionary<NodeId, IReadOnlySet<int>> copies) =>
    [
        .. ring.Buckets.Definitions.Concat(ring.Buckets.Implicit.Where(database => database.Placement == KeyPlacement.Together))
            .Select(bucket => Of(ring, bucket, copies)),
    ];

    private static CopyCoverage Of(Ring ring, BucketDefinition bucket, IReadOnlyDictionary<NodeId, IReadOnlySet<int>> copies)
    {
        List<PartitionId> missing = [], unsure = [];
        var written = bucket.IsStrong ? Quorum.OfMajorities(ring.Replicas, sloppy: false) : bucket.Quorum;
        foreach (var partition in PartitionsOf(ring, bucket))
        {
            var list = ring.PreferenceList(partition, written.N);
            var quorum = written.Among(list.Primaries.Length);
            var missingPrimaries = list.Primaries.Count(node => Lacks(node, partition));
            var fallbacks = quorum.Sloppy
                ? ring.Members.Count(member => !copies.ContainsKey(member.Id) && !list.Primaries.Contains(member.Id))
                : 0;
            if (missingPrimaries == list.Primaries.Length) missing.Add(partition);
            else if (missingPrimaries + fallbacks >= quorum.W && missingPrimaries >= quorum.PW) unsure.Add(partition);
            // The logs decide the transactions of every bucket.
            else if (LacksMostOfLog(partition)) unsure.Add(partition);
        }
        return new CopyCoverage(bucket.Name, missing, unsure);

        bool LacksMostOfLog(PartitionId partition)
        {
            var members = ring.PreferenceList(partition, ring.Replicas).Primaries;
            return members.Count(node => Lacks(node, partition)) > members.Length / 2;
        }

        bool Lacks(NodeId node, PartitionId partition) =>
            !copies.TryGetValue(node, out var complete) || !complete.Contains(partition.Value);
    }

    private static IEnumerable<PartitionId> PartitionsOf(Ring ring, BucketDefinition bucket) =>
        bucket.Placement == KeyPlacement.Together ? [ring.PartitionOf(bucket.TokenOf(Key.Of("any")))] : ring.Partitions;
}
