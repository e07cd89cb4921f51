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
        // The ring is at version 5, so any lower value is treated as 5.
        var held = $"kv-store.node.max-cluster-version = {seed}";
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

    [Theory]
    [InlineData(ClusterVersion.First)]
    [InlineData(ClusterVersion.Commands)]
    [InlineData(ClusterVersion.Objects)]
    [InlineData(ClusterVersion.V4)]
    public void A_new_node_waits_and_changes_nothing_while_another_is_held_below_version_5(int version)
    {
        using var world = new World(SimulationOptions.Draw(1, "levels"));
        var cluster = new SimulatedCluster(world, nodes: 3);
        world.Run(async () =>
        {
            await Found(cluster, version);
            var before = cluster.Ring(0)!;
            await Restart(cluster, 0, Later);
            await world.Delay(TimeSpan.FromSeconds(30));

            var refusal = Assert.IsType<ClientProtocol.BadRequest>(await Put(cluster, 0, Budget));
            Assert.True(refusal.IsTemporary);
            Assert.Contains($"{cluster.Node(2)!.Settings.Id}. For a rolling upgrade", refusal.Text, StringComparison.Ordinal);
            Assert.EndsWith(cluster.Node(0)!.WhyNotServing!, refusal.Text, StringComparison.Ordinal);
            Assert.All(Enumerable.Range(0, 3), node => Assert.Equal(0, cluster.Node(node)!.Keys));

            await Restart(cluster, 0, version);
            Assert.True(cluster.Ring(0)!.IsSameAs(before));
        });
    }

    [Theory]
    [InlineData(ClusterVersion.First, "", Later)]
    [InlineData(ClusterVersion.Commands, "", Later)]
    [InlineData(ClusterVersion.Objects, "", Later)]
    [InlineData(ClusterVersion.V4, "", Later)]
    [InlineData(ClusterVersion.First, "kv-store.node.max-cluster-version = 5", ClusterVersion.Lowest)]
    public void A_request_waits_until_an_old_ring_is_raised(int version, string settings, int raisedTo)
    {
        using var world = new World(SimulationOptions.Draw(1, "levels"));
        var cluster = new SimulatedCluster(world, nodes: 3, settings);
        world.Run(async () =>
        {
            await Found(cluster, version);
            for (var node = 0; node < 3; node++) await cluster.Stop(node);
            for (var node = 0; node < 3; node++) cluster.Install(node, Later);
            for (var node = 0; node < 3; node++) await cluster.Start(node);
            Assert.NotNull(cluster.Node(0)!.WhyNotServing);

            var reply = await Put(cluster, 0, TimeSpan.FromSeconds(10));
            Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.PutDone>(reply).Result);
            Assert.Equal((raisedTo, null), (cluster.Ring(0)!.Level, cluster.Node(0)!.WhyNotServing));
        });
    }

    [Theory]
    [InlineData(ClusterVersion.First)]
    [InlineData(ClusterVersion.V4)]
    public void An_old_ring_with_a_lost_member_is_raised_once_that_member_is_removed(int version)
    {
        using var world = new World(SimulationOptions.Draw(1, "levels"));
        var cluster = new SimulatedCluster(world, nodes: 4);
        world.Run(async () =>
        {
            await Found(cluster, version);
            var lost = cluster.Node(3)!.Settings.Id;
            cluster.Crash(3, Machines.CrashKind.Reset);
            for (var node = 0; node < 3; node++) await Restart(cluster, node, Later);
            await world.Delay(TimeSpan.FromSeconds(30));
            Assert.Contains($"reachable: {lost}. If one is", cluster.Node(0)!.WhyNotServing, StringComparison.Ordinal);

            await cluster.Node(0)!.RingOwner.Ask(new RingCommands.Stage(new RingChange.Remove(lost)), Timeout.InfiniteTimeSpan);
            await cluster.CommitStaged(0, ring => ring.IsLost(lost) || !ring.Contains(lost));
            await Risen(world, cluster, nodes: 3);
            for (var node = 0; node < 3; node++) await Write(cluster, node);
        });
    }

    [Theory]
    [InlineData(ClusterVersion.First)]
    [InlineData(ClusterVersion.Objects)]
    [InlineData(ClusterVersion.V4)]
    public void A_node_that_is_held_below_version_5_refuses_to_start_and_keeps_its_ring(int version)
    {
        using var world = new World(SimulationOptions.Draw(1, "levels"));
        var cluster = new SimulatedCluster(world, nodes: 3);
        world.Run(async () =>
        {
            await Found(cluster, version);
            var before = cluster.Ring(0)!;
            for (var node = 1; node < 3; node++) await Restart(cluster, node, Later);
            cluster.Set(0, $"kv-store.node.max-level = {version}");
            var refusal = await Assert.ThrowsAsync<NodeStoppedException>(() => Restart(cluster, 0, Later));
            Assert.Contains("start the previous release again", refusal.Message, StringComparison.Ordinal);

            cluster.Crash(0, Machines.CrashKind.Reset);
            cluster.Set(0, "");
            cluster.Install(0, version);
            await cluster.Start(0);
            await world.Delay(TimeSpan.FromSeconds(15));
            Assert.All(Enumerable.Range(0, 3), node => Assert.True(cluster.Ring(node)!.IsSameAs(before)));
        });
    }

    [Theory]
    [InlineData(ClusterVersion.Objects, 1)]
    [InlineData(ClusterVersion.Objects, 3)]
    [InlineData(ClusterVersion.V4, 3)]
    public void A_refusal_because_of_a_strong_bucket_says_how_to_save_its_data(int version, int copies)
    {
        using var world = new World(SimulationOptions.Draw(1, "levels"));
        var cluster = new SimulatedCluster(world, nodes: 5);
        world.Run(async () =>
        {
            await Found(cluster, version);
            var ids = Enumerable.Range(0, 5).Select(node => cluster.Node(node)!.Settings.Id).ToArray();
            await Ask(new RingCommands.ChangeBucket(new BucketChange.Create(
                BucketName.Create("locks"), BucketPolicy.Strong, Quorum.OfMajorities(copies, sloppy: false))));
            await Ask(new RingCommands.Stage(new RingChange.Remove(ids[1])));
            await Ask(new RingCommands.Stage(new RingChange.Remove(ids[2])));
            var (_, refusal) = await cluster.Node(0)!.RingOwner.Ask<RingCommands.Planned>(
                RingCommands.Plan.Instance, Timeout.InfiniteTimeSpan);
            if (copies == 1) refusal = (await Ask(new RingCommands.Commit(false))).Message;

            Assert.Contains("drop", refusal, StringComparison.OrdinalIgnoreCase);
            Assert.Contains("export the bucket first", refusal, StringComparison.Ordinal);
            Assert.Contains(
                "Back up the survivors", RingRecovery.Refusal(cluster.Ring(0)!, ids[0], ids.Skip(1).ToHashSet()),
                StringComparison.Ordinal);
        });

        Task<RingCommands.Answered> Ask(object command) =>
            cluster.Node(0)!.RingOwner.Ask<RingCommands.Answered>(command, Timeout.InfiniteTimeSpan);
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

    private static async Task Risen(World world, SimulatedCluster cluster, int? nodes = null)
    {
        var end = world.Now + Longest;
        while (Enumerable.Range(0, nodes ?? cluster.Count).Any(node => cluster.Ring(node)?.Level != Later))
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
