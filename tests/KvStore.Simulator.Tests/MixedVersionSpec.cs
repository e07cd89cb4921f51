using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Tests nodes of two releases in one cluster, where the later release supports a higher cluster version.</summary>
public sealed class MixedVersionSpec
{
    private const int Earlier = ClusterVersion.Highest - 1, Later = ClusterVersion.Highest;
    private static readonly BucketKey Key = new(BucketName.Default, Core.Identity.Key.Of("k"));
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(5);

    private ulong _requests;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Mixed_releases_work_together_and_the_cluster_version_rises_once_the_last_node_supports_it(int seed)
    {
        using var world = new World(SimulationOptions.Draw((ulong)seed, "levels"));
        var cluster = new SimulatedCluster(world, nodes: 3);
        world.Run(async () =>
        {
            await Found(cluster, Earlier);
            for (var node = 0; node < 2; node++) await Restart(cluster, node, Later);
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
    public void After_the_cluster_version_rises_no_older_node_is_admitted_whether_new_or_rolled_back()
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
    public void A_node_that_restarts_with_a_version_cap_keeps_the_cluster_version_down_despite_its_earlier_report(
        int seed)
    {
        var held = $"kv-store.node.max-cluster-version = {ClusterVersion.Lowest}";
        using var world = new World(SimulationOptions.Draw((ulong)seed, "levels"));
        var cluster = new SimulatedCluster(world, nodes: 3, settings: "kv-store.timeouts.gossip-interval = 5s");
        world.Run(async () =>
        {
            await Found(cluster, ClusterVersion.Lowest);
            cluster.Set(2, held);
            for (var node = 2; node >= 0; node--) await Restart(cluster, node, Later);
            await world.Delay(TimeSpan.FromSeconds(15));

            // A stopped node counts as reachable until its connection is known to be broken.
            var stopped = cluster.Node(1)!.Settings.Id;
            await cluster.Stop(1);
            while (cluster.Node(0)!.IsReachable(stopped)) await world.Delay(TimeSpan.FromSeconds(1));
            await cluster.Stop(2);
            cluster.Set(2, "");
            await cluster.Start(2);
            await world.Delay(TimeSpan.FromSeconds(15));
            Assert.Equal(ClusterVersion.Lowest, cluster.Ring(0)!.Level);
            cluster.Set(1, held);
            await cluster.Start(1);
            await world.Delay(TimeSpan.FromSeconds(15));
            Assert.Equal(ClusterVersion.Lowest, cluster.Ring(0)!.Level);

            await cluster.Stop(1);
            cluster.Set(1, "");
            await cluster.Start(1);
            await Risen(world, cluster);
        });
    }

    [Fact]
    public void A_refused_recovery_says_how_to_save_the_data_of_a_strong_bucket()
    {
        var ids = Enumerable.Range(1, 5).Select(node => new NodeId((ulong)node, 1)).ToArray();
        var first = RingPlanner.Create(new ClusterId(1, 1), [.. ids.Select(id => RingMember.Of(id, $"n{id.High}:1"))], 64);
        var locks = new BucketChange.Create(BucketName.Create("locks"), BucketPolicy.Strong, Quorum.OfMajorities(3, false));
        Assert.Null(RingSteps.ChangeBucket(first, locks, out var ring));

        var refusal = RingRecovery.Refusal(ring!, ids[0], ids.Skip(1).ToHashSet());

        Assert.Contains("Back up the survivors", refusal, StringComparison.Ordinal);
    }

    /// <summary>Starts a new cluster whose nodes support only the given version.</summary>
    private static async Task Found(SimulatedCluster cluster, int highest)
    {
        for (var node = 0; node < cluster.Count; node++) cluster.Install(node, highest);
        await cluster.StartAll();
        await cluster.Connected();
    }

    private static async Task Restart(SimulatedCluster cluster, int node, int highest)
    {
        await cluster.Stop(node);
        cluster.Install(node, highest);
        await cluster.Start(node);
    }

    private static async Task Refused(World world, SimulatedCluster cluster, int node)
    {
        if (cluster.Machine(node).IsUp) cluster.Crash(node, Machines.CrashKind.Reset);
        var start = cluster.Start(node);
        Assert.Same(start, await Task.WhenAny(start, world.Delay(Longest)));
        var refusal = await Assert.ThrowsAsync<NodeStoppedException>(() => start);
        Assert.StartsWith(
            $"The cluster version is {Later}, and this release of KvStore supports version {Earlier} at most.",
            refusal.Message, StringComparison.Ordinal);
        cluster.Crash(node, Machines.CrashKind.Reset);
    }

    private static async Task Risen(World world, SimulatedCluster cluster)
    {
        var end = world.Now + Longest;
        while (Enumerable.Range(0, cluster.Count).Any(node => cluster.Ring(node)?.Level != Later))
        {
            Assert.True(world.Now < end, "the cluster version has not risen");
            await world.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private async Task Write(SimulatedCluster cluster, int node) =>
        Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.PutDone>(await Put(cluster, node, Budget)).Result);

    private Task<IWireMessage> Put(SimulatedCluster cluster, int node, TimeSpan budget) =>
        cluster.Coordinator(node)!.Ask<IWireMessage>(
            new ClientProtocol.Put(new RequestId(9, ++_requests), Key, Encoding.UTF8.GetBytes("v"), budget),
            Timeout.InfiniteTimeSpan);
}
