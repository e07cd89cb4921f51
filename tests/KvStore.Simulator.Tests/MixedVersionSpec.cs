using System.Text;
using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Tests nodes of two releases in one cluster, where the later release supports a higher cluster version.</summary>
public sealed class MixedVersionSpec
{
    private const int Earlier = ClusterVersion.First, Later = ClusterVersion.Highest;
    private static readonly BucketKey Key = new(BucketName.Default, Core.Identity.Key.Of("k"));
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(5);

    private ulong _requests;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void They_work_together_and_the_cluster_version_rises_once_the_last_of_them_can_do_it(int seed)
    {
        using var world = new World(SimulationOptions.Draw((ulong)seed, "levels"));
        var cluster = new SimulatedCluster(world, nodes: 3, settings: "kv-store.cluster.placement = key");
        world.Run(async () =>
        {
            for (var node = 0; node < 3; node++) cluster.Install(node, node == 2 ? Earlier : Later);
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(30));
            Assert.All(Enumerable.Range(0, 3), node => Assert.Equal(Earlier, cluster.Ring(node)!.Level));
            for (var node = 0; node < 3; node++) await Write(cluster, node);

            await cluster.Stop(2);
            await world.Delay(TimeSpan.FromSeconds(30));
            Assert.Equal(Earlier, cluster.Ring(0)!.Level);
            cluster.Install(2, Later);
            await cluster.Start(2);
            await Risen(world, cluster);
            for (var node = 0; node < 3; node++) await Write(cluster, node);
        });
    }

    [Fact]
    public void After_that_no_older_node_is_let_in_be_it_new_or_a_member_that_goes_back()
    {
        using var world = new World(SimulationOptions.Draw(1, "levels"));
        var cluster = new SimulatedCluster(world, nodes: 3);
        world.Run(async () =>
        {
            for (var node = 0; node < 3; node++) cluster.Install(node, Later);
            await cluster.StartAll();
            await Risen(world, cluster);

            await cluster.Stop(1);
            cluster.Install(1, Earlier);
            await Refused(world, cluster, node: 1);
            cluster.Install(1, Later);
            await cluster.Start(1);

            var joiningNode = cluster.Add(highest: Earlier);
            await world.Delay(TimeSpan.FromSeconds(30));
            Assert.True(cluster.System(joiningNode).WhenTerminated.IsCompleted);
            await Refused(world, cluster, joiningNode);
            Assert.Equal(3, cluster.Ring(0)!.Members.Length);

            cluster.Install(joiningNode, Later);
            var starting = cluster.Start(joiningNode);
            await cluster.CommitStaged(0, ring => ring.Members.Length == 4);
            await starting;
            Assert.Equal(Later, cluster.Ring(joiningNode)!.Level);
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_node_that_comes_back_held_keeps_the_cluster_version_down_though_it_could_do_more_when_it_was_last_heard(
        int seed)
    {
        const string held = "kv-store.node.max-level = 1";
        using var world = new World(SimulationOptions.Draw((ulong)seed, "levels"));
        var cluster = new SimulatedCluster(
            world, nodes: 3,
            settings: "kv-store.cluster.placement = key\nkv-store.timeouts.gossip-interval = 5s");
        world.Run(async () =>
        {
            cluster.Set(2, held);
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(15));

            await cluster.Stop(1);
            await cluster.Stop(2);
            cluster.Set(2, "");
            await cluster.Start(2);
            await world.Delay(TimeSpan.FromSeconds(15));
            Assert.Equal(Earlier, cluster.Ring(0)!.Level);
            cluster.Set(1, held);
            await cluster.Start(1);
            await world.Delay(TimeSpan.FromSeconds(15));
            Assert.Equal(Earlier, cluster.Ring(0)!.Level);

            await cluster.Stop(1);
            cluster.Set(1, "");
            await cluster.Start(1);
            await Risen(world, cluster);
        });
    }

    private static async Task Refused(World world, SimulatedCluster cluster, int node)
    {
        if (cluster.Machine(node).IsUp) cluster.Crash(node, Machines.CrashKind.Reset);
        var start = cluster.Start(node);
        Assert.Same(start, await Task.WhenAny(start, world.Delay(Longest)));
        var refusal = await Assert.ThrowsAsync<NodeStoppedException>(() => start);
        Assert.StartsWith(
            $"The cluster is at level {Later}, and this release of KvStore can do level 1 at most.", refusal.Message,
            StringComparison.Ordinal);
        cluster.Crash(node, Machines.CrashKind.Reset);
    }

    private static async Task Risen(World world, SimulatedCluster cluster)
    {
        var end = world.Now + Longest;
        while (Enumerable.Range(0, cluster.Count).Any(node => cluster.Ring(node)?.Level != Later))
        {
            Assert.True(world.Now < end, "the level has not risen");
            await world.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private async Task Write(SimulatedCluster cluster, int node)
    {
        var put = new ClientProtocol.Put(new RequestId(9, ++_requests), Key, Encoding.UTF8.GetBytes("v"), Budget);
        var answer = await cluster.Coordinator(node)!.Ask<IWireMessage>(put, Timeout.InfiniteTimeSpan);
        Assert.Equal(PutResult.Done, Assert.IsType<ClientProtocol.PutDone>(answer).Result);
    }
}
