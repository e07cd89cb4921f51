using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Cli.Backups;

/// <summary>Tests when a backup is reported as sure, that is, certain to contain every acknowledged write.</summary>
public sealed class CopyCoverageSpec
{
    [Theory]
    [InlineData(3, 2, 0, true)]
    [InlineData(3, 2, 0, false)]
    [InlineData(3, 2, 2, true)]
    [InlineData(3, 1, 0, true)]
    [InlineData(3, 3, 1, true)]
    [InlineData(1, 1, 0, false)]
    public void A_partition_is_covered_exactly_when_all_nodes_that_could_confirm_a_write_include_a_copied_one(
        int n, int w, int pw, bool sloppy)
    {
        var nodes = Enumerable.Range(1, 5).Select(number => new NodeId((ulong)number, 1)).ToArray();
        var buckets = BucketCatalogue.New(Quorum.Create(n, 1, w, pw: pw, sloppy: sloppy));
        var ring = RingPlanner.Create(
            new ClusterId(1, 1), nodes.Select(node => RingMember.Of(node, $"{node}:1")), Ring.MinPartitions, 3, buckets);
        var groups = Enumerable.Range(0, 1 << nodes.Length)
            .Select(bits => nodes.Where((_, i) => (bits & (1 << i)) != 0).ToHashSet()).ToList();
        foreach (var copied in groups)
        {
            var coverage = CopyCoverage.Of(
                ring,
                copied.ToDictionary(node => node, IReadOnlySet<int> (node) =>
                    ring.PartitionsOf(node, 3).Select(own => own.Value).ToHashSet()))[0];
            foreach (var partition in ring.Partitions)
            {
                var primaries = ring.PreferenceList(partition, n).Primaries;
                var confirming = groups.Where(group => group.Count >= w && primaries.Count(group.Contains) >= (sloppy ? pw : w));
                Assert.Equal(!copied.Overlaps(primaries), coverage.Missing.Contains(partition));
                Assert.Equal(copied.Overlaps(primaries) && !confirming.All(copied.Overlaps), coverage.Unsure.Contains(partition));
            }
        }
    }
}
