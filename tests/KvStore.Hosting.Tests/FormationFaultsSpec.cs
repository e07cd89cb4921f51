using Akka.Cluster;
using KvStore.Client;
using KvStore.Storage;

namespace KvStore.Hosting.Tests;

public sealed class FormationFaultsSpec
{
    [Fact]
    [Trait("Run", "Release")]
    public async Task Hosts_that_all_restart_at_new_addresses_serve_their_data()
    {
        await using var before = new HostGroup(2);
        await before.Start();
        await before[0].Client.Bucket<string>().SetAsync("fruit", "apple");
        await before.Stop();

        await using var after = new HostGroup(2);
        after[0].Options = before[0].Options;
        after[1].Options = before[1].Options;
        await after.Start();
        var node = await after[0].Node();
        await HangGuard.Until(
            () => node.Ring.Members.All(member => after.Seeds.Contains(member.Address)), "the ring has the new addresses");
        Assert.Equal("apple", await after[1].Client.Bucket<string>().GetAsync("fruit"));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_founder_that_crashed_before_it_journaled_its_ring_starts_with_that_ring()
    {
        await using var group = new HostGroup(1);
        await group.Start();
        var cluster = (await group[0].Node()).Ring.Cluster;
        await group.Stop();
        // The area of the ring's journal: docs/internals/formats/node-data.md.
        using (var store = LsmStore.Open(group[0].Options!.DataDirectory!, new EngineOptions()))
            store.Write(new WriteBatch().DeleteRange([0x00, 0x20], [0x00, 0x21])).ThrowIfRefused();

        await group.Start();
        Assert.Equal(cluster, (await group[0].Node()).Ring.Cluster);
        await group[0].Client.Bucket<string>().SetAsync("fruit", "apple");
        Assert.Equal("apple", await group[0].Client.Bucket<string>().GetAsync("fruit"));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task The_hosts_of_two_stores_cannot_share_an_Akka_cluster()
    {
        await using var group = new HostGroup(1);
        await group.Start();
        await group.Stop();
        var fresh = group.Add();
        fresh.Options!.InitialNodes = 1;
        group.Seeds = [fresh.Address];
        await fresh.Start();
        await fresh.Node();

        await group[0].Start();
        await group.UntilLogged($"Closed the connection to tcp://shop@{group[0].Address}: it is node");
        // The join may have arrived before the node had opened its data.
        await HangGuard.Until(
            () => Task.FromResult(
                Cluster.Get(fresh.System).State is var state && state.Members.Except(state.Unreachable).Count == 1),
            "the other host is no reachable member");
    }
}
