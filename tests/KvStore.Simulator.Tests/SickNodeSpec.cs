using KvStore.Core.Calls;
using KvStore.Core.Health;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests;

/// <summary>A cluster under load keeps serving the clients of its healthy nodes while one node is sick.</summary>
public sealed class SickNodeSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static readonly string[] Usual = ["frozen", "hanging syncs"];

    public static TheoryData<string> UsualFaults => [.. Usual];

    public static TheoryData<string> OtherFaults => [.. Sickness.All.Select(sickness => sickness.Name).Except(Usual)];

    public static TheoryData<string> Faults => [.. Sickness.All.Select(sickness => sickness.Name)];

    [Theory]
    [MemberData(nameof(UsualFaults))]
    public void No_request_fails_or_takes_a_second_on_three_nodes(string fault) => Serve(fault, nodes: 3, seed: 1);

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(OtherFaults))]
    public void No_request_fails_or_takes_a_second_under_the_other_faults(string fault) => Serve(fault, nodes: 3, seed: 1);

    [Fact]
    [Trait("Run", "Release")]
    public void No_request_fails_or_takes_a_second_on_five_nodes() => Serve("frozen", nodes: 5, seed: 1);

    [Theory]
    [Trait("Run", "Long")]
    [MemberData(nameof(Faults))]
    public void No_request_fails_or_takes_a_second_with_further_seeds(string fault)
    {
        foreach (var seed in LongForm.Seeds(4)) Serve(fault, nodes: seed % 2 == 0 ? 5 : 3, seed);
    }

    [Theory]
    [InlineData("frozen", SlowReason.NoReply)]
    [InlineData("stalls 100/100", SlowReason.SlowReplies)]
    [InlineData("slow syncs", SlowReason.SlowWrites)]
    [InlineData("hanging reads", SlowReason.SlowReads)]
    [InlineData("full disk", SlowReason.DiskFull)]
    internal void The_healthy_nodes_name_the_sick_one_and_the_reason(string fault, SlowReason reason) =>
        Run(nodes: 3, seed: 1, settings: "", async (world, cluster, load) =>
        {
            await load.RunUntil(world.Delay(2 * Second), [1, 2]);
            var running = load.RunUntil(Sickness.Named(fault).Inflict(world, cluster, 0, 2 * Second), [1, 2]);
            await world.Delay(1.9 * Second);
            var ids = Enumerable.Range(0, 3).Select(node => cluster.Node(node)!.Settings.Id).ToArray();
            Assert.Equal([reason, SlowReason.None, SlowReason.None], ids.Select(cluster.Node(1)!.SlowReasonOf));
            Assert.Equal([reason, SlowReason.None, SlowReason.None], ids.Select(cluster.Node(2)!.SlowReasonOf));
            await running;
        });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Nodes_that_pause_at_random_leave_no_outcome_unknown(int seed) => AssertOutcomesAreKnown(seed, (world, cluster) =>
        Task.WhenAll(Enumerable.Range(0, 3).Select(async node =>
        {
            for (var i = 0; i < 4; i++)
            {
                await world.Delay(world.Random.Between(Second / 2, 6 * Second));
                await Sickness.Named("frozen").Inflict(world, cluster, node, world.Random.Between(Second / 3, Second));
            }
        })));

    /// <summary>The pauses outlast the timeout of a replica, so a leader discards its proposals, and can prove nothing.</summary>
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void Nodes_that_pause_in_turn_for_two_seconds_leave_no_outcome_unknown(int seed) =>
        AssertOutcomesAreKnown(seed, async (world, cluster) =>
        {
            for (var turn = 0; turn < 6; turn++)
            {
                await world.Delay(world.Random.Between(Second / 100, 1.5 * Second));
                await Sickness.Named("frozen").Inflict(world, cluster, turn % 3, 2 * Second);
            }
        });

    [Fact]
    public void False_failovers_produce_no_second_winner_and_no_doubled_change() => FailOverFalsely(seed: 1);

    [Fact]
    [Trait("Run", "Release")]
    public void False_failovers_are_safe_with_three_more_seeds()
    {
        for (var seed = 2; seed <= 4; seed++) FailOverFalsely(seed);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void False_failovers_are_safe_with_further_seeds()
    {
        foreach (var seed in LongForm.Seeds(96)) FailOverFalsely(seed);
    }

    private static void AssertOutcomesAreKnown(int seed, Func<World, SimulatedCluster, Task> faults) =>
        Run(nodes: 3, seed, settings: "", async (world, cluster, load) =>
        {
            await load.RunUntil(world.Delay(2 * Second), [0, 1, 2]);
            await load.RunUntil(faults(world, cluster), [0, 1, 2]);
            await load.Check();
            Assert.Empty(load.Violations);
            var unknown = load.History.Where(attempt => attempt.Result == RequestResult.Unknown).ToList();
            Assert.True(unknown.Count == 0, $"{unknown.Count} of {load.History.Count}: {string.Join('\n', unknown.Take(12))}");
        });

    private static void Serve(string fault, int nodes, int seed) => Run(nodes, seed, "", async (world, cluster, load) =>
    {
        int[] healthy = [.. Enumerable.Range(1, nodes - 1)];
        await load.RunUntil(world.Delay(2 * Second), healthy);
        // The load continues through the recovery, when leadership returns.
        await load.RunUntil(Suffer(), healthy);
        await load.Check();
        Assert.Empty(load.Violations);
        var late = load.History.Where(attempt => !attempt.IsDone || attempt.Took > Second).ToList();
        Assert.True(late.Count == 0, $"seed {seed}: {string.Join('\n', late)}");

        async Task Suffer()
        {
            await Sickness.Named(fault).Inflict(world, cluster, 0, 5 * Second);
            await world.Delay(7 * Second);
        }
    });

    /// <summary>The shortest limit makes every hiccup a failover. The sick nodes have clients too.</summary>
    private static void FailOverFalsely(int seed) =>
        Run(nodes: 3, seed, "kv-store.timeouts.slow-node = 50ms", async (world, cluster, load) =>
        {
            await load.RunUntil(Sickness.Many(world, cluster), [0, 1, 2]);
            await world.Delay(20 * Second);
            await load.Check();
            Assert.True(load.Violations.Count == 0, $"seed {seed}: {string.Join('\n', load.Violations)}");
            Assert.True(
                Enumerable.Range(0, 3).Sum(node => cluster.Node(node)!.Requests.Elections) > cluster.Ring(0)!.PartitionCount);
        });

    private static void Run(int nodes, int seed, string settings, Func<World, SimulatedCluster, MixedLoad, Task> test)
    {
        using var world = new World(
            new SimulationOptions { Seed = (ulong)seed, MaxSteps = 5_000_000, ReplayLine = LongForm.Replay });
        var cluster = new SimulatedCluster(world, nodes, settings, Scenario.Named("strong")!.Buckets);
        world.Run(async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            await test(world, cluster, new MixedLoad(world, cluster));
        });
    }
}
