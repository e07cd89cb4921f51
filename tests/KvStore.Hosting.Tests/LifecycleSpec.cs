using Akka.Cluster;
using KvStore.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting.Tests;

/// <summary>Tests the start and the stop of hosts with a node.</summary>
public sealed class LifecycleSpec
{
    [Fact]
    public async Task An_entity_persists_while_it_is_handed_over_because_the_only_node_stops_later()
    {
        await using var group = new HostGroup(1) { Application = (akka, _) => Counter.AddRegion(akka.WithKvStorePersistence()) };
        await group.Start();
        Assert.Equal(1, (await Counter.Ask(group[0], "a", Counter.Add)).Events);
        var node = await group[0].Node();
        await group.Stop();
        Assert.True(node.Stopped.IsCompleted);

        await group.Start();
        Assert.Equal(2, (await Counter.Ask(group[0], "a", Counter.Read)).Events);
    }

    [Theory]
    [InlineData(true, HealthStatus.Unhealthy)]
    [InlineData(false, HealthStatus.Degraded)]
    [Trait("Run", "Release")]
    public async Task A_restarted_host_is_not_healthy_before_its_shard_region_can_route(bool isAutomatic, HealthStatus waiting)
    {
        await using var group = new HostGroup(1) { Application = (akka, _) => Counter.AddRegion(akka.WithKvStorePersistence()) };
        group[0].Options!.AutomaticMembership = isAutomatic;
        await group.Start();
        await group.Stop();

        group.Seeds = [];
        await group.Start();
        Assert.Equal(waiting, (await group[0].Health("kvstore-region-counter")).Status);
        var cluster = Cluster.Get(group[0].System);
        cluster.Join(cluster.SelfAddress);
        await group[0].UntilHealth("kvstore-region-counter", HealthStatus.Healthy);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Hosts_wait_for_the_initial_nodes_and_their_data_survives_a_restart_of_all()
    {
        await using var group = new HostGroup(3);
        await Task.WhenAll(group[0].Start(), group[1].Start());
        await group[0].UntilHealth("kvstore-node", HealthStatus.Degraded);
        await group[2].Start();
        var before = await Task.WhenAll(group.Hosts.Select(host => host.Node()));
        await group.UntilLinked();
        await group[0].Client.Bucket<string>().SetAsync("fruit", "apple");

        await group.Stop();
        await group.Start();
        var after = await Task.WhenAll(group.Hosts.Select(host => host.Node()));
        Assert.Equal(before.Select(node => node.Settings.Id), after.Select(node => node.Settings.Id));
        Assert.Equal("apple", await group[2].Client.Bucket<string>().GetAsync("fruit"));
    }

    /// <summary>Akka.Management's Cluster Bootstrap joins in this way, once it has discovered the other hosts.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public async Task Hosts_without_seed_nodes_say_what_they_wait_for_and_form_the_store_when_they_are_joined()
    {
        await using var group = new HostGroup(3) { Seeds = [] };
        group[0].Options!.Client = new KvClientOptions { ConnectTimeout = TimeSpan.FromSeconds(1) };
        await Task.WhenAll(group.Hosts.Select(host => host.Start()));
        var problem = await Assert.ThrowsAsync<KvException>(() => group[0].Client.Bucket<string>().GetAsync("fruit"));
        Assert.Contains("is not ready yet", problem.Message, StringComparison.Ordinal);
        await group.UntilLogged("has not joined an Akka.NET cluster");

        foreach (var host in group.Hosts) Cluster.Get(host.System).JoinSeedNodes([Cluster.Get(group[1].System).SelfAddress]);
        var nodes = await Task.WhenAll(group.Hosts.Select(host => host.Node()));
        Assert.All(nodes, node => Assert.Equal(3, node.Ring.Members.Length));
        await group.UntilLinked();
        await group[1].Client.Bucket<string>().SetAsync("fruit", "apple");
        Assert.Equal("apple", await group[2].Client.Bucket<string>().GetAsync("fruit"));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_host_that_waits_for_more_nodes_names_the_option()
    {
        await using var group = new HostGroup(1);
        group[0].Options = new KvStoreOptions { InMemory = true };
        await group[0].Start();
        await group.UntilLogged("waits to form a KvStore cluster of 3 nodes (KvStoreOptions.InitialNodes)");
    }

    [Fact]
    public async Task A_host_that_waits_for_its_cluster_stops_without_an_error()
    {
        await using var group = new HostGroup(1);
        group[0].Options!.InitialNodes = 2;
        await group[0].Start();
        await group.UntilLogged("to [Up]");
        var started = Node.Kv.Get(group[0].System).Started;
        await group.Stop();
        await Assert.ThrowsAsync<Node.NodeStoppedException>(() => started);
        Assert.False(group.Log.Has(" Error: "), $"{group.Log}");
    }
}
