using KvStore.Backups.Continuous;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Data.Tests;

/// <summary>A log that is still copying its rows counts only if complete logs have every batch that it acknowledged.</summary>
public sealed class CutCoverageSpec
{
    /// <summary>All data moves from three nodes to three others. A log is complete (+), copying (c) or missing (-).</summary>
    [Theory]
    [InlineData("+++++c", true)]
    [InlineData("-++++c", true)]
    [InlineData("++++cc", true)]
    [InlineData("+++ccc", false)]
    [InlineData("-+++cc", false)]
    [InlineData("cc++cc", false)]
    [InlineData("++++c-", false)]
    public void New_primaries_that_copy_their_logs_need_the_other_logs(string logs, bool isCovered)
    {
        NodeId[] nodes = [.. Enumerable.Range(1, 6).Select(number => new NodeId((ulong)number << 32, 1))];
        var ring = new Ring(
            new ClusterId(1, 2), RingEpoch.First, replicas: 3, [.. nodes.Select(node => RingMember.Of(node, node.Short()))],
            owners: [.. Partitions().Select(partition => nodes[partition % 3])],
            nextOwners: [.. Partitions().Select(partition => nodes[3 + (partition % 3)])],
            phases: [.. Partitions().Select(_ => MovePhase.WriteBothReadNew)]);
        var all = PartitionSet.Of(Partitions());
        var disks = nodes.Zip(logs).Where(one => one.Second != '-')
            .ToDictionary(one => one.First, one => new DiskState(1, ring.Epoch, all, one.Second == 'c' ? all : default));

        Assert.Equal(isCovered, CutCoverage.Of(ring, disks) is { Gaps: [], Doubts: [] });
    }

    private static IEnumerable<int> Partitions() => Enumerable.Range(0, Ring.MinPartitions);
}
