using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Cli.Backups;

/// <summary>Tests when a backup is reported as sure, that is, certain to contain every acknowledged write.</summary>
public sealed class CopyCoverageSpec
{
    [Fact]
    public void Strong_keys_and_decisions_need_a_majority_of_the_logs_members_whatever_the_buckets_quorum()
    {
        var nodes = Enumerable.Range(1, 3).Select(number => new NodeId((ulong)number, 1)).ToArray();
        var first = RingPlanner.Create(
            new ClusterId(1, 1), nodes.Select(node => RingMember.Of(node, $"{node}:1")), Ring.MinPartitions, 3,
            BucketCatalogue.New(Quorum.Create(3, 1, 3)));
        var create = new BucketChange.Create(BucketName.Create("locks"), BucketPolicy.Strong, Quorum.OfMajorities(1, false));
        Assert.Null(RingSteps.ChangeBucket(first.Next(), create, out var ring));
        Assert.All(Of(copies: 2), bucket => Assert.Equal((0, 0), (bucket.Missing.Count, bucket.Unsure.Count)));
        Assert.All(Of(copies: 1), bucket => Assert.Equal(Ring.MinPartitions, bucket.Unsure.Count));

        IReadOnlyList<CopyCoverage> Of(int copies) => CopyCoverage.Of(
            ring!,
            nodes.Take(copies)
                .ToDictionary(node => node, IReadOnlySet<int> (_) => Enumerable.Range(0, Ring.MinPartitions).ToHashSet()));
    }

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
                var hasMostOfLog = ring.PreferenceList(partition, 3).Primaries.Count(copied.Contains) >= 2;
                var isSure = confirming.All(copied.Overlaps) && hasMostOfLog;
                Assert.Equal(copied.Overlaps(primaries) && !isSure, coverage.Unsure.Contains(partition));
            }
        }
    }
}
