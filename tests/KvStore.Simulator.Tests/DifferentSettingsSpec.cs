using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests;

/// <summary>Tests nodes whose settings contradict those of their cluster.</summary>
public sealed class DifferentSettingsSpec : IDisposable
{
    private const string Secret = "kv-store.cluster.secret";
    private const string First = $"{Secret} = swordfish-of-the-cluster", Second = $"{Secret} = swordfish-of-one-node";

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);

    private readonly World _world = new(new SimulationOptions { Seed = (ulong)LongForm.FirstSeed });
    private readonly SimulatedCluster _cluster;

    public DifferentSettingsSpec() => _cluster = new SimulatedCluster(_world, 3, First);

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(Second)]
    [InlineData($"{Secret} = \"\"")]
    public void A_node_with_another_secret_stops_and_returns_with_the_right_one(string setting) => _world.Run(async () =>
    {
        await Found();

        // The second node's error must not add up with the first one's.
        foreach (var node in (int[])[0, 1])
        {
            var reason = await RestartUntilStopped(node, setting);
            Assert.Contains(Secret, reason, StringComparison.Ordinal);
            Assert.DoesNotContain("swordfish", reason, StringComparison.Ordinal);

            await Restart(node, First);
            await _cluster.Connected();
        }
        Assert.All([0, 1, 2], node => Assert.False(_cluster.Node(node)!.Stopped.IsCompleted));
    });

    [Fact]
    public void Without_a_majority_for_either_secret_the_nodes_do_not_connect_and_say_why() => _world.Run(async () =>
    {
        await Found();
        await _cluster.Stop(2);

        await Restart(0, Second);
        await _world.Delay(Settling);

        Assert.False(_cluster.Node(0)!.IsReachable(_cluster.Id(1)));
        Assert.All([0, 1], node =>
        {
            Assert.False(_cluster.Node(node)!.Stopped.IsCompleted);
            Assert.Contains(Secret, _cluster.Node(node)!.Readiness.WhyNotReady(), StringComparison.Ordinal);
        });
    });

    [Fact]
    public void The_secret_can_be_changed_while_all_nodes_are_stopped() => _world.Run(async () =>
    {
        await Found();
        for (var node = 0; node < 3; node++) await _cluster.Stop(node);

        for (var node = 0; node < 3; node++)
        {
            _cluster.Set(node, Second);
            await _cluster.Start(node);
        }
        await _world.Delay(Settling);

        Assert.All([0, 1, 2], node => Assert.Null(_cluster.Node(node)!.Readiness.WhyNotReady()));
    });

    [Theory]
    [InlineData("kv-store.cluster.policy", "strong")]
    [InlineData("kv-store.cluster.partitions", "512")]
    [InlineData("kv-store.quorum.n", "5")]
    public void A_node_does_not_start_with_a_setting_that_its_cluster_cannot_adopt(string path, string value) =>
        _world.Run(async () =>
        {
            await Found();

            var refusal = await Assert.ThrowsAsync<Node.NodeStoppedException>(() => Restart(0, $"{path} = {value}"));

            Assert.Contains($"{path} is {value}, but", refusal.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_node_that_leaves_the_policy_unset_takes_that_of_its_cluster() => _world.Run(async () =>
    {
        for (var node = 0; node < 3; node++) _cluster.Set(node, "kv-store.cluster.policy = strong");
        await Found();

        await Restart(0, "");

        Assert.Equal(BucketPolicy.Strong, _cluster.Ring(0)!.Buckets.Find(BucketName.Default)!.Policy);
    });

    [Fact]
    public void A_founder_restarts_after_a_restore_has_replaced_the_policy() => _world.Run(async () =>
    {
        const string strong = "kv-store.cluster.policy = strong";
        for (var node = 0; node < 3; node++) _cluster.Set(node, strong);
        await Found();
        await _world.Delay(Settling);
        var renewal = new BucketChange.Empty(BucketName.Default) { Policy = BucketPolicy.LastWriterWins };
        await _cluster.Node(0)!.RingOwner.Ask(new RingCommands.ChangeBucket(renewal), Timeout.InfiniteTimeSpan);
        await _cluster.Settled();

        await Restart(0, strong);

        Assert.Equal(BucketPolicy.LastWriterWins, _cluster.Ring(0)!.Buckets.Find(BucketName.Default)!.Policy);
    });

    [Theory]
    [InlineData("kv-store.quorum.r", "3")]
    [InlineData("kv-store.quorum.w", "3")]
    [InlineData("kv-store.quorum.sloppy", "off")]
    [InlineData("kv-store.cluster.placement", "key")]
    [InlineData("kv-store.node.rack", "other")]
    public void A_node_does_not_start_after_an_edit_that_would_have_no_effect(string path, string value) => _world.Run(async () =>
    {
        await Found();

        var refusal = await Assert.ThrowsAsync<Node.NodeStoppedException>(() => Restart(0, $"{path} = {value}"));

        Assert.Contains($"{path} is {value}, but", refusal.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<Node.NodeStoppedException>(() => Restart(0, $"{path} = {value}"));
        await Restart(0, "");
    });

    [Fact]
    public void A_node_restarts_with_a_quorum_that_commands_have_set_and_changed_again() => _world.Run(async () =>
    {
        const string setting = "kv-store.quorum.r = 3";
        await Found();
        await _world.Delay(Settling);

        foreach (var reads in (int[])[3, 2])
        {
            var change = new BucketChange.Alter(BucketName.Default, Core.Coordination.Quorum.Create(3, reads, 2), null);
            await _cluster.Node(0)!.RingOwner.Ask(new RingCommands.ChangeBucket(change), Timeout.InfiniteTimeSpan);
            await _cluster.Settled();

            await Restart(0, setting);

            await _cluster.Connected();
            Assert.Equal(reads, _cluster.Ring(0)!.Buckets.Find(BucketName.Default)!.Quorum.R);
        }
    });

    [Fact]
    public void A_new_founder_does_not_start_with_a_rack_that_the_member_list_lacks() => _world.Run(async () =>
    {
        _cluster.Set(0, "kv-store.node.rack = other");

        var refusal = await Assert.ThrowsAsync<Node.Settings.SettingsException>(() => _cluster.StartAll());

        Assert.Contains("kv-store.cluster.members", refusal.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_node_accepts_an_edit_to_manual_membership_only_after_the_command() => _world.Run(async () =>
    {
        const string automatic = "kv-store.cluster.membership = automatic", manual = "kv-store.cluster.membership = manual";
        for (var node = 0; node < 3; node++) _cluster.Set(node, automatic);
        await Found();
        await _world.Delay(Settling);

        var refusal = await Assert.ThrowsAsync<Node.NodeStoppedException>(() => Restart(0, manual));

        Assert.Matches("membership is manual, but the cluster has automatic.*kv membership", refusal.Message);
        await Restart(0, automatic);
        await _cluster.Connected();
        await _cluster.Node(0)!.RingOwner.Ask(new RingCommands.SetMembership(IsAutomatic: false), Timeout.InfiniteTimeSpan);
        await _cluster.Settled();
        await Restart(0, manual);
        await Restart(1, automatic);
    });

    private async Task Found()
    {
        await _cluster.StartAll();
        await _cluster.Connected();
    }

    private async Task Restart(int node, string settings)
    {
        await _cluster.Stop(node);
        _cluster.Set(node, settings);
        await _cluster.Start(node);
    }

    /// <summary>Returns why the node has stopped, which can happen during its start or soon after.</summary>
    private async Task<string> RestartUntilStopped(int node, string settings)
    {
        try
        {
            await Restart(node, settings);
        }
        catch (Node.NodeStoppedException stopped)
        {
            return stopped.Message;
        }
        var stopping = _cluster.Node(node)!.Stopped;
        await _world.Delay(Settling);
        Assert.True(stopping.IsCompleted);
        return await stopping;
    }
}
