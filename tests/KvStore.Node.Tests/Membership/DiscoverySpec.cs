using Akka.Actor;
using KvStore.Client;
using KvStore.Node.RingOwner;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests.Membership;

[Trait("Run", "Release")]
public sealed class DiscoverySpec
{
    [Fact]
    public async Task Identical_nodes_form_a_cluster_follow_each_other_to_new_addresses_and_reject_a_clone()
    {
        await using var group = new SeededNodes(initialNodes: 3) { Dns = [2, 3, 4] };
        MemoryFileSystem[] disks = [new(), new(), new()];
        var nodes = await Task.WhenAll(group.Dns.Zip(disks, group.Start));
        await UntilSettled(nodes);
        await using var client = await KvClient.ConnectAsync(
            [group.AddressOf(2), group.AddressOf(5)], HangGuard.ClientOptions with { RingRefresh = TimeSpan.FromHours(1) });
        await client.Bucket<string>().SetAsync("fruit", "apple");

        // All move, one to the former address of another. DNS has only one of them, beside a stale record.
        await group.StopAll();
        group.Dns = [4, 5];
        nodes = await Task.WhenAll(group.Start(5, disks[0]), group.Start(6, disks[1]), group.Start(3, disks[2]));
        await UntilSettled(nodes);
        var brief = new GetOptions { Timeout = TimeSpan.FromMilliseconds(500) };
        await HangGuard.Until(
            async () => await client.GetAsync("fruit", brief) is { Status: ReadStatus.Found }, "the client follows");

        var clone = await group.Start(7, disks[1].Clone());
        Assert.Contains("is still running elsewhere", await clone.Stopped.WaitAsync(HangGuard.Timeout), StringComparison.Ordinal);
        await UntilSettled(nodes);
    }

    [Fact]
    public async Task Nodes_with_sites_found_a_cluster_that_has_them_in_its_first_ring()
    {
        await using var group = new SeededNodes(initialNodes: 3)
        {
            Dns = [2, 3, 4],
            SettingsOf = host => $"kv-store.node.rack = s{host}\nkv-store.cluster.sites = \"s4,s3,s2\"",
        };
        var nodes = await Task.WhenAll(group.Dns.Select(host => group.Start(host)));
        Assert.All(nodes, node => Assert.Equal("1.1: s4 s3 s2", $"{node.Ring.Epoch}: {string.Join(' ', node.Ring.Sites)}"));
    }

    [Fact]
    public async Task A_node_that_lost_its_disk_waits_for_a_silent_seed_and_then_asks_to_join_the_old_cluster()
    {
        await using var group = new SeededNodes(initialNodes: 1) { Dns = [2, 3] };
        var intact = new MemoryFileSystem();
        await UntilSettled(await Task.WhenAll(group.Start(2), group.Start(3, intact)));
        await group.StopAll();

        var empty = group.Start(2);
        await HangGuard.Until(() => group.RoundsOf(2) > 9 || empty.IsCompleted, "a first start would have founded a cluster");
        Assert.False(empty.IsCompleted);
        var survivor = await group.Start(3, intact);
        await HangGuard.Until(
            async () => !(await survivor.RingOwner.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance)).Staged.IsEmpty,
            "the empty node asks to join");
    }

    [Theory]
    [InlineData("ours", false, true)]
    [InlineData("", true, true)]
    [InlineData("", false, false)]
    [InlineData("theirs", true, false)]
    public void A_member_is_answered_only_by_its_cluster_and_by_its_empty_seeds(string cluster, bool isSeed, bool answers) =>
        Assert.Equal(answers, new FormationProtocol.SeedQuery(new("a:4053", Claims: false), "ours", isSeed).IsFor(cluster));

    private static Task UntilSettled(KvNode[] nodes) => HangGuard.Until(
        () => nodes.All(node => node.FormerAddress is null && node.Ring.Epoch == nodes[0].Ring.Epoch
            && nodes.All(other => node.IsReachable(other.Settings.Id))),
        "all nodes are linked, and the ring has their addresses");
}
