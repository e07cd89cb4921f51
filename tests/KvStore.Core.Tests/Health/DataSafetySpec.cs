using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Health;

public sealed class DataSafetySpec
{
    private static readonly Ring Ring = LogWorld.RingOf([Rings.Node(1), Rings.Node(2), Rings.Node(3)]);

    [Fact]
    public void A_sound_cluster_has_all_copies_of_each_kind() => Assert.Equal(
        "The data is safe. Intact copies: 3 of 3 for keys; 3 of 3 for strong keys, tables and journals.",
        DataSafety.Of(Ring, _ => default(CopyReport)).Summary);

    [Theory]
    [InlineData(8, 2, "degraded")]
    [InlineData(7, 1, "at_risk")]
    public void Lost_votes_add_up_only_within_a_partition(int second, int intact, string level)
    {
        var safety = DataSafety.Of(Ring, node =>
            node == Rings.Node(1) ? Abstains(7) : node == Rings.Node(2) ? Abstains(second) : default(CopyReport));

        Assert.Equal((level, 3, intact), (safety.Label, safety.Copies[0].Intact, safety.Copies[1].Intact));

        static CopyReport Abstains(int partition) =>
            new(0, CopyReport.SetOf([new PartitionId(partition)]), CopyFaults.Abstaining);
    }

    [Fact]
    public void The_copies_on_full_disks_are_not_intact()
    {
        NodeId[] full = [Rings.Node(1), Rings.Node(2)];
        var safety = DataSafety.Of(Ring, node => full.Contains(node) ? new CopyReport(0, 0, CopyFaults.DiskFull) : default);

        Assert.StartsWith("The data is at risk. Intact copies: 1 of 3", safety.Summary, StringComparison.Ordinal);
        Assert.Contains("2 disks are full", safety.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_fault_names_a_command() => Assert.All(Enum.GetValues<CopyFaults>()[1..], fault => Assert.Contains(
        " kv ", DataSafety.Of(Ring, _ => new CopyReport(0, 0, fault)).Problems[0].Remedy, StringComparison.Ordinal));

    [Theory]
    [InlineData(2, "kv replace")]
    [InlineData(3, "kv recover")]
    public void The_remedy_for_lost_nodes_depends_on_the_majority(int count, string command)
    {
        var lost = Enumerable.Range(1, count).Select(Rings.Node).ToList();
        var safety = DataSafety.Of(Ring, node => lost.Contains(node) ? null : default(CopyReport));
        Assert.Contains(command, safety.Problems[0].Remedy, StringComparison.Ordinal);
    }
}
