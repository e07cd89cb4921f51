using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Health;

public sealed class DataSafetySpec
{
    private static readonly Ring Ring = LogWorld.RingOf([Rings.Node(1), Rings.Node(2), Rings.Node(3)]);
    private static readonly NodeId First = Rings.Node(1), Third = Rings.Node(3);

    [Fact]
    public void A_sound_cluster_has_all_copies_of_each_kind() => Assert.Equal(
        "The data is safe. Intact copies: 3 of 3 for keys; 3 of 3 for strong keys, tables and journals.",
        OfReports(_ => default(CopyReport)).Summary);

    [Theory]
    [InlineData(8, 2, "degraded")]
    [InlineData(7, 1, "at_risk")]
    public void Lost_votes_add_up_only_within_a_partition(int second, int intact, string level)
    {
        var safety = OfReports(node =>
            node == Rings.Node(1) ? Abstains(7) : node == Rings.Node(2) ? Abstains(second) : default(CopyReport));

        Assert.Equal((level, 3, intact), (safety.Label, safety.Copies[0].Intact, safety.Copies[1].Intact));

        static CopyReport Abstains(int partition) =>
            new(0, CopyReport.SetOf([new PartitionId(partition)]), CopyFaults.Abstaining);
    }

    [Fact]
    public void The_copies_on_full_disks_are_not_intact()
    {
        NodeId[] full = [Rings.Node(1), Rings.Node(2)];
        var safety = OfReports(node => full.Contains(node) ? new CopyReport(0, 0, CopyFaults.DiskFull) : default);

        Assert.StartsWith("The data is at risk. Intact copies: 1 of 3", safety.Summary, StringComparison.Ordinal);
        Assert.Contains("2 disks are full", safety.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_fault_names_a_command() => Assert.All(Enum.GetValues<CopyFaults>()[1..], fault => Assert.Contains(
        " kv ", OfReports(_ => new CopyReport(0, 0, fault)).Problems[0].Remedy, StringComparison.Ordinal));

    [Theory]
    [InlineData(2, "kv replace")]
    [InlineData(3, "kv recover")]
    public void The_remedy_for_lost_nodes_depends_on_the_majority(int count, string command)
    {
        var lost = Enumerable.Range(1, count).Select(Rings.Node).ToList();
        var safety = OfReports(node => lost.Contains(node) ? null : default(CopyReport));
        Assert.Contains(command, safety.Problems[0].Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_with_pending_hints_or_dirty_partitions_is_catching_up()
    {
        NodeDescription[] holders = [new() { HintsFor = [Third] }, new() { Lag = new CopyLag(0, [Third]) }];
        Assert.All(holders, holder =>
        {
            var safety = DataSafety.Of(Ring, node => node == First ? holder : NodeDescription.None);

            Assert.Equal(("degraded", 2, 3), (safety.Label, safety.Copies[0].Intact, safety.Copies[1].Intact));
            Assert.Equal(Third, Assert.Single(safety.Problems).Node);
        });
    }

    [Fact]
    public void Copies_that_are_catching_up_are_a_risk_only_beside_a_lost_copy()
    {
        var started = new NodeDescription { Lag = new CopyLag(CopyReport.SetOf([new PartitionId(7)]), []) };

        var afterFullRestart = DataSafety.Of(Ring, _ => started);
        var besideOutage = DataSafety.Of(Ring, node => node == First ? started : node == Third ? null : NodeDescription.None);

        Assert.Equal(SafetyLevel.Degraded, afterFullRestart.Level);
        Assert.Equal((0, 1), (afterFullRestart.Copies[0].Intact, afterFullRestart.Copies[0].Degraded));
        Assert.Equal((SafetyLevel.AtRisk, 1), (besideOutage.Level, besideOutage.Copies[0].AtRisk));
    }

    [Fact]
    public void The_data_is_not_safe_while_hints_for_a_former_member_are_undelivered()
    {
        var holder = new NodeDescription { HintsFor = [Rings.Node(9)] };

        Assert.Equal(SafetyLevel.Degraded, DataSafety.Of(Ring, node => node == First ? holder : NodeDescription.None).Level);
    }

    [Fact]
    public void A_full_disk_with_pending_hints_is_still_a_source()
    {
        var descriptions = new Dictionary<NodeId, NodeDescription>
        {
            [First] = new() { HintsFor = [Third] },
            [Third] = new() { Copies = new CopyReport(0, 0, CopyFaults.DiskFull) },
        };

        Assert.Equal(SafetyLevel.AtRisk, DataSafety.Of(Ring, descriptions.GetValueOrDefault).Level);
        Assert.Equal(SafetyLevel.Degraded, DataSafety.OfSources(Ring, descriptions.GetValueOrDefault).Level);
    }

    private static DataSafety OfReports(Func<NodeId, CopyReport?> reportOf) =>
        DataSafety.Of(Ring, node => reportOf(node) is { } copies ? new NodeDescription { Copies = copies } : null);
}
