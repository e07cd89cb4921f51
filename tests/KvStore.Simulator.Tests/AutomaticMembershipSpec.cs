using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

public sealed class AutomaticMembershipSpec
{
    private static readonly Scenario Outages = Scenario.Named("membership-outages")!, Losses = Scenario.Named("membership")!;

    [Fact]
    public void Short_outages_and_a_broken_link_remove_no_node() => Assert.Empty(ClusterSimulation.Run(Outages, 1).Violations);

    [Fact]
    [Trait("Run", "Release")]
    public void Wiped_lost_and_returning_nodes_lose_no_write() => Assert.Empty(ClusterSimulation.Run(Losses, 1).Violations);

    [Theory]
    [Trait("Run", "Long")]
    [InlineData("membership-outages", 500)]
    [InlineData("membership", 50)]
    public void No_further_seed_shows_a_violation(string name, int seeds) =>
        SimulatorProcess.CheckFreshSeeds([Scenario.Named(name)!], seeds);

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("OneWitnessRemoves")]
    [InlineData("AbsencesAddUp")]
    public void A_planted_bug_removes_a_node(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(1, 50), seed =>
            Record.Exception(() => ClusterSimulation.Run(Outages, (ulong)seed, hasPlantedBug: true)) is SimulationException failed
            && failed.Message.Contains("a node was removed", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Run", "Release")]
    public void The_command_overrides_the_setting() => Run(4, async (world, cluster, nodes) =>
    {
        await Do(cluster, 1, new RingCommands.SetMembership(IsAutomatic: false));
        cluster.Crash(3, CrashKind.Reset);
        await world.Delay(2 * MembershipScenarios.RemoveAfter);
        Assert.True(cluster.Ring(0) is { IsChanging: false, Members.Length: 4 });
        await Do(cluster, 1, new RingCommands.SetMembership(IsAutomatic: true));
        await nodes.UntilSafe(members: 3);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_node_that_is_too_damaged_to_start_keeps_its_files_and_is_replaced() => Run(3, async (_, cluster, nodes) =>
    {
        await cluster.Stop(1);
        var manifest = cluster.Files(1).List("/data").Single(name => name.StartsWith("MANIFEST", StringComparison.Ordinal));
        cluster.Files(1).Delete("/data/CURRENT");
        nodes.Start(1);
        await nodes.Until("every member to explain the wait", () =>
            cluster.Node(0)!.MembershipWaits.Count == 2 && cluster.Node(2)!.MembershipWaits.Count == 2);
        await nodes.UntilSafe(members: 3);
        Assert.Contains(manifest, cluster.Files(1).List("/data/former/1"));
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_refill_waits_until_the_former_data_is_deleted_if_both_do_not_fit() => Run(3, async (world, cluster, nodes) =>
    {
        const int Keys = 60, ValueBytes = 100_000;
        var random = new Random(1);
        for (var key = 1ul; key <= Keys; key++)
        {
            var value = new byte[ValueBytes];
            random.NextBytes(value);
            var put = new ClientProtocol.Put(
                new RequestId(9, key), new BucketKey(BucketName.Default, Key.Of($"k{key}")), value, TimeSpan.FromSeconds(3));
            await cluster.Coordinator(0)!.Ask(put, Timeout.InfiniteTimeSpan);
        }
        await world.Delay(MembershipScenarios.RemoveAfter);
        await cluster.Stop(1);
        var files = cluster.Files(1);
        files.CapacityBytes = files.CapacityBytes - files.FreeBytes("/data") + Keys * ValueBytes * 2 / 3;
        files.Delete("/data/CURRENT");
        nodes.Start(1);

        await world.Delay(2 * MembershipScenarios.RemoveAfter);

        Assert.False(cluster.Ring(0)!.IsChanging);
        Assert.Contains(cluster.Node(0)!.MembershipWaits, wait => wait.Why.Contains("Free space", StringComparison.Ordinal));
        foreach (var name in files.List("/data/former/1")) files.Delete($"/data/former/1/{name}");
        await nodes.UntilSafe(members: 3);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_node_whose_disk_was_reverted_is_replaced() => Run(3, async (world, cluster, nodes) =>
    {
        MemoryFileSystem? snapshot = null;
        for (var start = 0; start < 2; start++)
        {
            await cluster.Stop(1);
            snapshot ??= cluster.Files(1).Clone();
            await cluster.Start(1);
            await cluster.Connected();
        }
        await world.Delay(TimeSpan.FromSeconds(6));
        await cluster.Stop(1);
        cluster.Revert(1, snapshot!);
        await nodes.StartTwice(1);
        await nodes.UntilSafe(members: 3);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_node_that_has_left_rejoins_only_when_it_starts_much_later() => Run(3, async (world, cluster, nodes) =>
    {
        await Do(cluster, 2, new RingCommands.LeaveNow(), RingCommands.Outcome.Refused);
        var leaver = nodes.Add();
        await nodes.UntilSafe(members: 4);
        await world.Delay(TimeSpan.FromSeconds(3));
        await Do(cluster, leaver, new RingCommands.LeaveNow());
        await nodes.UntilExited(leaver);
        await nodes.StartTwice(leaver);
        await nodes.UntilExited(leaver);
        await nodes.UntilSafe(members: 3);
        await world.Delay(MembershipScenarios.RemoveAfter);
        nodes.Start(leaver);
        await nodes.UntilSafe(members: 4);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_removed_node_that_reaches_no_former_peer_learns_that_from_a_seed() => Run(3, async (world, cluster, nodes) =>
    {
        cluster.Crash(2, CrashKind.Reset);
        var successor = nodes.Add();
        await nodes.UntilSafe(members: 3);
        world.Network.Partition([cluster.Machine(2)], [cluster.Machine(0), cluster.Machine(1)]);
        cluster.Set(2, $"kv-store.cluster.seeds = [\"{cluster.Machine(successor).Host}:4053\"]");
        await cluster.TryStart(2, init: false);
        await nodes.UntilExited(2);
    });

    private static async Task Do(
        SimulatedCluster cluster, int node, object command, RingCommands.Outcome expected = RingCommands.Outcome.Done)
    {
        var answer = await cluster.Node(node)!.RingOwner.Ask<RingCommands.Answered>(command, Timeout.InfiniteTimeSpan);
        Assert.Equal(expected, answer.Outcome);
    }

    private static void Run(int count, Func<World, SimulatedCluster, Unattended, Task> script)
    {
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, count, MembershipScenarios.Settings);
        var nodes = new Unattended(world, cluster);
        world.Run(async () =>
        {
            await cluster.StartAll();
            await nodes.UntilSafe(count);
            await script(world, cluster, nodes);
        });
    }
}
