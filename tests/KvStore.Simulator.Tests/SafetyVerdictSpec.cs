using Akka.Actor;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Hints;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tests.Redis;
using KvStore.Simulator.Tests.Sites;
using KvStore.Simulator.Worlds;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests;

/// <summary>No node calls the data safe while a copy lacks writes, and all do soon after it has them.</summary>
public sealed class SafetyVerdictSpec
{
    private const int Keys = 100;
    private const int Away = 2;

    /// <summary>Stands for an outage of more than three hours.</summary>
    private const string ShortWindow = "kv-store.hints.window = 3s";

    [Fact]
    public void The_data_is_not_safe_until_a_node_that_was_cut_off_has_its_hints() => Run(async (world, cluster) =>
    {
        await MissWrites(world, cluster);
        cluster.Nodes.HealAll();

        await UntilAnySaysSafe(world, cluster.Nodes);

        Assert.Equal(Keys, cluster.Nodes.Node(Away)!.Keys);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_data_is_not_safe_until_writes_whose_hints_were_dropped_are_repaired(bool holdersRestart) => Run(
        nodes: 3,
        async (world, cluster) =>
        {
            await MissWrites(world, cluster);
            for (var holder = 0; holder < Away; holder++)
            {
                Assert.Equal(0, await HintsOf(cluster.Nodes, holder));
                if (holdersRestart) await Restart(cluster.Nodes, holder);
            }
            await world.Delay(3 * Second);

            // A node that is down does not make the others' copies count as behind.
            Assert.Equal(2, cluster.Nodes.Node(0)!.Safety.Copies[0].Intact);
            cluster.Nodes.HealAll();
            await UntilAnySaysSafe(world, cluster.Nodes);

            Assert.Equal(Keys, cluster.Nodes.Node(Away)!.Keys);
        },
        settings: ShortWindow);

    [Theory]
    [InlineData(ClusterVersion.V6)]
    [InlineData(ClusterVersion.Highest)]
    [Trait("Run", "Release")]
    public void The_data_is_safe_soon_after_each_restart_under_continuous_writes(int version) => Run(
        nodes: 3,
        async (world, cluster) =>
        {
            var end = new TaskCompletionSource();
            var written = 0;
            var load = Task.WhenAll(Enumerable.Range(0, 8).Select(_ => cluster.Repeat(end.Task, RedisCluster.Default, Write)));
            for (var node = 0; node < cluster.Nodes.Count; node++)
            {
                await cluster.Nodes.Stop(node);
                await world.Delay(Second);
                await cluster.Nodes.Start(node);
                Assert.InRange(await world.Time(UntilAllSaySafe(world, cluster.Nodes)), TimeSpan.Zero, 6 * Second);
            }
            end.SetResult();
            await load;

            async Task Write(RedisConnection connection)
            {
                await connection.Ask($"SET k{written++ % 2000} v");
                await cluster.Think(maxMilliseconds: 50);
            }
        },
        settings: $"kv-store.node.max-cluster-version = {version}");

    /// <summary>Heartbeats report only the hints of the longer outage.</summary>
    [Theory]
    [InlineData(0, Keys)]
    [InlineData(5, 30 * Keys)]
    public void A_restarted_node_gets_its_missed_writes_from_hints(int seconds, int keys) => Run(async (world, cluster) =>
    {
        var nodes = cluster.Nodes;
        await nodes.Stop(Away);
        var connection = await cluster.Connect(node: 0);
        connection.Send(Enumerable.Range(0, keys).Select(key => $"SET k{key} v"));
        await connection.Receive(keys);
        await world.Delay(seconds * Second);

        await nodes.Start(Away);
        await UntilAllSaySafe(world, nodes);

        Assert.Equal(keys, nodes.Node(Away)!.Keys);
        var exchanges = await nodes.System(Away).ActorSelection("/user/kv/anti-entropy")
            .Ask<AntiEntropyStatus>(AntiEntropyActor.GetStatus.Instance, Timeout.InfiniteTimeSpan);

        // A periodic exchange may be due meanwhile.
        Assert.InRange(exchanges.KeysReceived, 0, keys / 50);
    });

    [Fact]
    public void A_leader_fetches_a_write_that_it_has_discarded_for_lack_of_replies() => Run(async (world, cluster) =>
    {
        var nodes = cluster.Nodes;
        var partition = nodes.Ring(0)!.PartitionOf(SingleAttempts.KeyOf("{tag}", BucketName.Default));
        var first = nodes.Ring(0)!.PreferenceList(partition, 3).Primaries[0];
        var leader = Enumerable.Range(0, nodes.Count).Single(node => nodes.Id(node) == first);
        var others = Enumerable.Range(0, nodes.Count).Where(node => node != leader).ToList();
        var connection = await cluster.Connect(leader);
        await connection.Expect("INCR {tag}old", ":1");
        await world.Delay(Second);

        foreach (var other in others) world.Network.CutOneWay(nodes.Machine(other), [nodes.Machine(leader)]);
        await connection.Ask("INCR {tag}new");
        await world.Delay(10 * Second);
        Assert.Equal(1, nodes.Node(leader)!.Keys);
        Assert.All(others, other => Assert.Equal(2, nodes.Node(other)!.Keys));
        nodes.HealAll();
        await UntilAllSaySafe(world, nodes);

        Assert.Equal(2, nodes.Node(leader)!.Keys);
    });

    [Fact]
    public void A_late_hint_is_passed_on_to_a_primary_that_has_lost_the_write() => Run(nodes: 4, async (world, cluster) =>
    {
        var nodes = cluster.Nodes;
        var ring = nodes.Ring(0)!;
        var list = ring.PreferenceList(ring.PartitionOf(SingleAttempts.KeyOf("key", BucketName.Default)), ring.Replicas);
        var primaries = Enumerable.Range(0, nodes.Count).Where(node => list.IsPrimary(nodes.Id(node))).ToList();
        var fallback = Enumerable.Range(0, nodes.Count).Except(primaries).Single();
        foreach (var away in primaries.Skip(1)) await nodes.Stop(away);
        await world.Delay(3 * Second);
        await (await cluster.Connect(primaries[0])).Expect("SET key v", "+OK");
        await nodes.Stop(fallback);
        await nodes.Stop(primaries[0]);
        nodes.Empty(primaries[0]);
        foreach (var primary in primaries) await nodes.Start(primary);
        await world.Delay(10 * Second);
        Assert.All(primaries, primary => Assert.Equal(0, nodes.Node(primary)!.Keys));

        await nodes.Start(fallback);
        await UntilAllSaySafe(world, nodes);

        Assert.All(primaries, primary => Assert.Equal(1, nodes.Node(primary)!.Keys));
    });

    [Fact]
    public void A_primary_fetches_the_writes_whose_copies_a_fallback_has_lost() => Run(nodes: 4, async (world, cluster) =>
    {
        var nodes = cluster.Nodes;
        await MissWrites(world, cluster);
        await nodes.Stop(1);
        nodes.Empty(1);
        await nodes.Start(1);
        nodes.HealAll();

        await UntilAllSaySafe(world, nodes);

        Assert.Equal(3 * Keys, StoredObjects.Serving(nodes).Sum(node => node.Keys));
    });

    [Fact]
    public void A_primary_fetches_the_writes_whose_hints_were_on_a_removed_node() => Run(nodes: 5, async (world, cluster) =>
    {
        var nodes = cluster.Nodes;
        var lost = nodes.Id(1);
        await MissWrites(world, cluster);
        nodes.Crash(1, CrashKind.Reset);

        await nodes.Node(0)!.RingOwner.Ask(new RingCommands.Stage(new RingChange.Remove(lost)), Timeout.InfiniteTimeSpan);
        await nodes.CommitStaged(0, ring => ring.IsLost(lost), acceptsRisk: true);
        nodes.HealAll();
        await Until(world, () => !nodes.Ring(0)!.Contains(lost));
        await UntilAllSaySafe(world, nodes);

        Assert.Equal(3 * Keys, StoredObjects.Serving(nodes).Sum(node => node.Keys));
    });

    [Fact]
    public void A_restarted_fallback_does_not_subtract_the_copies_that_it_delivers() => Run(nodes: 4, async (world, cluster) =>
    {
        var nodes = cluster.Nodes;
        await MissWrites(world, cluster);
        await Restart(nodes, 1);
        nodes.HealAll();
        await world.Delay(20 * Second);

        Assert.Equal(3 * Keys, StoredObjects.Serving(nodes).Sum(node => node.Keys));
    });

    [Fact]
    [Trait("Run", "Release")]
    public void Turning_sites_on_compares_all_copies() => SiteScript.Run("abc", async (world, sites) =>
    {
        var node = sites.Nodes.Node(0)!;
        await node.RingOwner.Ask(new RingCommands.SetSites([]), Timeout.InfiniteTimeSpan);
        await UntilAllSaySafe(world, sites.Nodes);

        var change = node.RingOwner.Ask(new RingCommands.SetSites(["a", "b", "c"]), Timeout.InfiniteTimeSpan);
        await Until(world, () => node.Safety.Level == SafetyLevel.Degraded);
        await change;

        Assert.All(node.Safety.Problems, problem => Assert.Equal("incomplete", problem.Kind));
        await UntilAllSaySafe(world, sites.Nodes);
    });

    private static async Task MissWrites(World world, RedisCluster cluster)
    {
        cluster.Nodes.Isolate(Away);
        await world.Delay(10 * Second);
        var connection = await cluster.Connect(node: 0);
        for (var key = 0; key < Keys; key++) await connection.Expect($"SET k{key} v", "+OK");
        await world.Delay(10 * Second);
    }

    private static async Task Restart(SimulatedCluster nodes, int node)
    {
        await nodes.Stop(node);
        await nodes.Start(node);
    }

    private static async Task<long> HintsOf(SimulatedCluster nodes, int node) =>
        (await nodes.Node(node)!.Hints.Ask<HintStatus>(HintActor.GetStatus.Instance, Timeout.InfiniteTimeSpan)).Hints;

    private static Task UntilAnySaysSafe(World world, SimulatedCluster nodes) =>
        Until(world, () => StoredObjects.Serving(nodes).Any(node => node.Safety.Level == SafetyLevel.Safe));

    private static Task UntilAllSaySafe(World world, SimulatedCluster nodes) =>
        Until(world, () => StoredObjects.Serving(nodes).All(node => node.Safety.Level == SafetyLevel.Safe));

    private static async Task Until(World world, Func<bool> isDone)
    {
        var deadline = world.Now + (30 * Second);
        while (!isDone())
        {
            Assert.True(world.Now < deadline, "the verdict has not changed");
            await world.Delay(Second / 50);
        }
    }
}
