using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Health;

/// <summary>One letter per member, this node first: intact, unreachable, behind in keys or in a log, or full.</summary>
public sealed class StartupCheckSpec
{
    [Theory]
    [InlineData("iii", null)]
    [InlineData("kii", StartupCheck.CatchingUp)]
    [InlineData("lii", StartupCheck.CatchingUp)]
    [InlineData("iki", null)]
    [InlineData("kkk", null)]
    [InlineData("kiu", null)]
    [InlineData("fii", null)]
    [InlineData("iuu", null)]
    [InlineData("k", null)]
    public void A_node_waits_for_a_copy_only_while_the_other_copies_are_intact(string cluster, string? reason) =>
        Assert.Equal(reason, Of(cluster).Reason());

    [Fact]
    public void A_damaged_partition_does_not_make_a_node_unready() =>
        Assert.Null((Of("lii") with { IsDamaged = partition => partition.Value == 0 }).Reason());

    [Fact]
    public void A_node_waits_for_its_first_connections_and_for_accounts_that_can_be_confirmed()
    {
        Assert.Equal(StartupCheck.Connecting, (Of("iiu") with { IsConnecting = true }).Reason());
        Assert.Equal(StartupCheck.Connecting, (Of("iiu") with { AwaitsAccounts = true }).Reason());
        Assert.Null((Of("iuu") with { AwaitsAccounts = true }).Reason());
    }

    [Theory]
    [InlineData("iuu", 3600, StartupCheck.Alone)]
    [InlineData("iiu", 29, StartupCheck.Alone)]
    [InlineData("iiu", 30, null)]
    [InlineData("iii", 0, null)]
    public void With_automatic_membership_it_waits_for_a_majority_and_briefly_for_all(string cluster, int age, string? reason) =>
        Assert.Equal(reason, (Of(cluster) with { WaitsForPeers = true, Uptime = TimeSpan.FromSeconds(age) }).Reason());

    private static StartupCheck Of(string cluster)
    {
        var nodes = Enumerable.Range(1, cluster.Length).Select(number => new NodeId(0, (ulong)number)).ToList();
        var ring = RingPlanner.Create(new ClusterId(1, 1), nodes.Select(node => RingMember.Of(node, $"{node}:1")), 64);
        return new StartupCheck(ring, nodes[0], node => cluster[nodes.IndexOf(node)] switch
        {
            'i' => default(CopyReport),
            'k' => new CopyReport(1, 0, CopyFaults.Incomplete),
            'l' => new CopyReport(0, 1, CopyFaults.Abstaining),
            'f' => new CopyReport(1, 0, CopyFaults.Incomplete | CopyFaults.DiskFull),
            _ => null,
        });
    }
}
