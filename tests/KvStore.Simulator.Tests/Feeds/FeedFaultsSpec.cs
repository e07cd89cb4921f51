using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Simulator.Machines;
using KvStore.Wire;

namespace KvStore.Simulator.Tests.Feeds;

/// <summary>A consumer misses no change when nodes fail or leave, and starts again only if it could have.</summary>
public sealed class FeedFaultsSpec : FeedScript
{
    public FeedFaultsSpec() => Retention = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_value_that_only_one_node_has_is_delivered_and_outlasts_that_node(int holder) => Run("siblings", async () =>
    {
        await Consumer.CatchUp();
        var key = new BucketKey(BucketName.Create(Bucket), Key.Of("lone"));
        var value = Sibling.OfValue(new Dot(Incarnation.Of(Nodes.Id(holder), 99, 1), 1), "value"u8.ToArray());
        var ring = Nodes.Ring(0)!;
        var state = SiblingSet.Empty.Update(VersionVector.Empty, value);
        var store = new ReplicaProtocol.StoreReplica(
            ring.Epoch, ring.PartitionOf(key), key, state, FallbackFor: null, TimeSpan.FromSeconds(1));
        await Nodes.Replicas(holder).Ask(store, Timeout.InfiniteTimeSpan);
        await Wait(0.1);

        await Consumer.CatchUp();
        Assert.Equal(FeedEventKind.Value, Consumer.Events.Single(item => item.Key == key.Key).Kind);
        await Crash(holder);

        Assert.Equal("value", (await Ask("GET lone")).Text);
    });

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public void A_write_is_found_while_each_of_its_nodes_is_down_in_turn(string policy) => Run(policy, async () =>
    {
        await Consumer.CatchUp();
        for (var node = 0; node < 3; node++)
        {
            await Crash(node);
            await AssertEqual();
            await Write($"without{node}-", keys: 20);
            await Restart(node);
        }
        await AssertEqual();
    });

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public void A_node_is_lost_after_another_has_caught_up_from_it(string policy) => Run(policy, nodes: 4, script: async () =>
    {
        await Consumer.CatchUp();
        await Crash(1);
        await Write("{copied}", keys: 20, valueBytes: 500);
        await Write("spread", keys: 20, valueBytes: 2500);
        await Restart(1);
        await Wait(10);
        await Crash(2);
        await Remove(2);

        await AssertEqual();
    });

    [Fact]
    public void Two_lists_that_are_lost_unread_make_the_consumer_start_again() => Run("siblings", nodes: 5, script: async () =>
    {
        await Write("deleted", keys: 20);
        await Consumer.CatchUp();
        for (var key = 0; key < 20; key++) await Ask($"DEL deleted{key}");
        foreach (var node in (int[])[3, 4])
        {
            await Crash(node);
            await Remove(node);
        }

        await AssertEqual(snapshots: 2);
    });

    [Fact]
    public void A_consumer_finishes_the_lists_of_three_leaving_nodes() => Run("siblings", nodes: 6, script: async () =>
    {
        await Consumer.CatchUp();
        await Write("key", keys: 30);
        for (var node = 3; node < 6; node++) await Nodes.StageLeave(via: 0, node);
        await Nodes.CommitStaged(0, static ring => ring.IsChanging);
        while (Nodes.Ring(0)!.IsChanging)
        {
            await Consumer.Step();
            await Wait(2);
        }

        await AssertEqual();
    });

    [Fact]
    public void Keys_that_would_be_ingested_as_a_table_are_listed_whenever_the_nodes_crash() => Run("siblings", async () =>
    {
        await Consumer.CatchUp();
        RestoredValue value = new("v"u8.ToArray(), ExpiresAt: 0);
        RestoredKey[] keys = [.. Enumerable.Range(0, 1000).Select(key => new RestoredKey(Key.Of($"{{t}}{key:D4}"), [value]))];
        var batch = RestoreCodec.Encode(new RestoreBatch([.. keys], Replaces: false));
        var first = new BucketKey(BucketName.Create(Bucket), keys[0].Key);
        await Nodes.Coordinator(0)!.Ask(
            new ClientProtocol.RunCommand(new RequestId(9, 1), first, batch, TimeSpan.FromSeconds(5)), Timeout.InfiniteTimeSpan);
        for (var node = 0; node < 3; node++) Nodes.Crash(node, CrashKind.Reset);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(Restart));

        await Consumer.CatchUp();

        Assert.Equal(keys.Length, Consumer.Copy.Keys.Count());
        Assert.Equal(1, Consumer.Resets);
    });
}
