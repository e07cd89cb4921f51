using System.Text;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Tests a node that has lost its votes and is forced to start anyway.</summary>
public sealed class LostDataSpec
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);
    private static readonly BucketKey Strong = new(RegisterClients.Bucket, Key.Of("lock"));

    private ulong _requests;

    /// <summary>
    /// The first node missed the newest value, and the third voted for it and then lost it. Together they must not form a
    /// majority.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_node_without_its_data_votes_on_no_strong_key_however_often_it_is_started_as_if_the_cluster_were_new(int seed)
    {
        using var world = new World(SimulationOptions.Draw((ulong)seed, "lost data"));
        var cluster = new SimulatedCluster(world, nodes: 3, buckets: Scenario.Named("strong")!.Buckets);
        string? shown = null;
        world.Run(async () =>
        {
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(5));
            Assert.Equal("old", await Do(world, cluster, node: 0, new StrongOperation.Put(Encoding.UTF8.GetBytes("old"))));
            cluster.Isolate(0);
            await world.Delay(TimeSpan.FromSeconds(5));
            while (cluster.Node(1)!.IsReachable(cluster.Node(0)!.Settings.Id)) await world.Delay(TimeSpan.FromMilliseconds(100));
            Assert.Equal("new", await Do(world, cluster, node: 1, new StrongOperation.Put(Encoding.UTF8.GetBytes("new"))));
            cluster.Crash(2, CrashKind.Reset);
            cluster.Wipe(2);
            cluster.HealAll();
            cluster.Isolate(1);
            for (var start = 0; start < 4; start++)
            {
                await cluster.TryStart(2, init: start > 0);
                await world.Delay(TimeSpan.FromSeconds(5));
                shown ??= await Do(world, cluster, node: 0, new StrongOperation.Get());
                cluster.Crash(2, CrashKind.Reset);
            }
        });
        Assert.Null(shown);
    }

    [Fact]
    public void A_node_that_lost_its_data_is_rejected_by_a_peer_that_knows_it_only_from_gossip()
    {
        using var world = new World(new SimulationOptions { Seed = 1 });
        var cluster = new SimulatedCluster(world, nodes: 3);
        world.Run(async () =>
        {
            world.Network.Partition([cluster.Machine(0)], [cluster.Machine(2)]);
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(5));
            await cluster.Stop(0);
            await cluster.Stop(1);
            cluster.Crash(2, CrashKind.Reset);
            cluster.Wipe(2);
            cluster.HealAll();

            await cluster.Start(0);
            await cluster.TryStart(2, init: true);
            await world.Delay(TimeSpan.FromSeconds(10));
            Assert.Null(cluster.Coordinator(2));
        });
    }

    /// <summary>Returns null on failure or timeout. A request that is forwarded to a silent node gets no reply.</summary>
    private async Task<string?> Do(World world, SimulatedCluster cluster, int node, StrongOperation command)
    {
        var request = new ClientProtocol.StrongKeyRequest(new RequestId(9, ++_requests), Strong, command, Budget);
        var asking = cluster.Coordinator(node)!.Ask<IWireMessage>(request, Timeout.InfiniteTimeSpan);
        if (await Task.WhenAny(asking, world.Delay(2 * Budget)) != asking) return null;
        var answer = await asking;
        var value = Assert.IsType<ClientProtocol.StrongKeyDone>(answer).Outcome switch
        {
            StrongOutcome.Done done => done.Value,
            _ => null,
        };
        return value is null ? null : Encoding.UTF8.GetString(value.Data!.Value.Span);
    }
}
