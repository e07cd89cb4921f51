using KvStore.Node;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting.Tests;

/// <summary>Tests nodes that start after their cluster has formed.</summary>
[Trait("Run", "Release")]
public sealed class RingChangesSpec
{
    [Fact]
    public async Task A_later_host_uses_the_store_while_it_waits_and_gets_its_entities_once_it_has_joined()
    {
        await using var group = new HostGroup(3) { Application = (akka, _) => Counter.AddRegion(akka.WithKvStorePersistence()) };
        await group.Start();
        await Counter.UntilOnLeaders(group[0]);
        var before = await Counter.AskAll(group[0], Counter.Add);

        var late = group.Add();
        await late.Start();
        await late.UntilHealth("kvstore-client", HealthStatus.Healthy);
        await late.Client.Bucket<string>().SetAsync("fruit", "apple");
        Assert.Equal(before, await Counter.AskAll(late, Counter.Read));
        Assert.Equal(HealthStatus.Unhealthy, (await late.Health("kvstore-node")).Status);
        Assert.Equal(3, (await group[0].Node()).Ring.Members.Length);

        await late.Stop();
        Assert.False(group.Log.Has("has failed to start"), $"{group.Log}");
        late.Options!.JoinAutomatically = true;
        await late.Start();
        await UntilRingIs(group, late, group.Hosts);
        await Counter.UntilOnLeaders(late);
        var after = await Counter.AskAll(late, Counter.Read);
        Assert.Contains(after, state => state.Host == late.Address);
        Assert.All(before.Zip(after), one => Assert.True(
            one.First.Host == one.Second.Host || one.Second.Events > one.First.Events, "A moved entity persists as it stops."));
        Assert.Equal("apple", await late.Client.Bucket<string>().GetAsync("fruit"));
    }

    [Fact]
    public async Task One_option_replaces_a_lost_node_at_another_address_or_at_its_own()
    {
        await using var group = new HostGroup(3);
        await group.Start();
        await group[0].Client.Bucket<string>().SetAsync("fruit", "apple");

        var elsewhere = group.Add();
        elsewhere.Options!.Replaces = $"{(await group[2].Node()).Settings.Id}"[..8];
        await elsewhere.Start();
        await group.UntilLogged("which is running. Stop that node first.");
        await group[2].Stop();
        await UntilRingIs(group, elsewhere, [group[0], group[1], elsewhere]);

        await group[1].Stop();
        var inPlace = group.Add(group[1].Port);
        inPlace.Options!.Replaces = inPlace.Address;
        await inPlace.Start();
        await UntilRingIs(group, inPlace, [group[0], inPlace, elsewhere]);

        await group[0].Stop();
        Assert.Equal("apple", await inPlace.Client.Bucket<string>().GetAsync("fruit"));
    }

    [Fact]
    public async Task Without_the_option_a_node_joins_when_an_operator_commits_the_plan()
    {
        await using var group = new HostGroup(1);
        group[0].Options!.HttpPort = FreePorts.Next();
        await group.Start();
        var late = group.Add();
        late.Options!.InitialNodes = 1;
        await late.Start();
        await group.UntilLogged("This node joins when kv plan and kv commit are run there");

        string[] node = ["--node", $"127.0.0.1:{group[0].Options!.HttpPort}"];
        await KvCommand.Succeeds(group, ["plan", .. node]);
        await KvCommand.Succeeds(group, ["commit", .. node]);
        await UntilRingIs(group, late, group.Hosts);
    }

    private static async Task UntilRingIs(HostGroup group, TestHost newest, IEnumerable<TestHost> members)
    {
        await newest.UntilHealth("kvstore-node", HealthStatus.Healthy);
        var nodes = await Task.WhenAll(members.Select(host => host.Node()));
        await HangGuard.Until(() => Task.FromResult(nodes.All(IsSettled)), "the ring change completes");

        bool IsSettled(KvNode node) => node is { Ring.IsChanging: false, IncompletePartitions: 0 }
            && node.Ring.Members.Select(member => member.Id).ToHashSet().SetEquals(nodes.Select(one => one.Settings.Id));
    }
}
