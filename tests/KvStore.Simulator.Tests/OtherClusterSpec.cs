using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Tests which causal contexts a cluster accepts, and a cluster that is created again with equal settings.</summary>
public sealed class OtherClusterSpec : IDisposable
{
    private const int Nodes = 3;
    private static readonly BucketKey Cart = new(BucketName.Default, Key.Of("cart"));
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly World _world = new(new SimulationOptions { Seed = (ulong)LongForm.FirstSeed });
    private readonly SimulatedCluster _cluster;
    private ulong _requests;

    public OtherClusterSpec() =>
        _cluster = new SimulatedCluster(_world, Nodes, "kv-store.cluster.secret = one-secret-for-both-clusters");

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_context_of_the_old_cluster_replaces_no_write_of_the_new_one(bool changesRing) => _world.Run(async () =>
    {
        await Found(changesRing);
        await Write(0, "old");
        var old = (await Read(0)).Context;
        await Destroy();
        await Found(changesRing);
        await Write(0, "new");

        for (var node = 0; node < Nodes; node++)
        {
            var reply = await Send(node, "stale", old);

            Assert.Equal(["new"], await Values());
            var refusal = Assert.IsType<ClientProtocol.BadRequest>(reply);
            Assert.Contains("Nothing was written", refusal.Text, StringComparison.Ordinal);
        }
    });

    [Fact]
    public void A_node_of_the_old_cluster_neither_stops_the_new_one_nor_changes_its_ring() => _world.Run(async () =>
    {
        await Found(changesRing: true);
        await Write(0, "old");
        await _world.Delay(TimeSpan.FromSeconds(3));
        await _cluster.Stop(2);
        var oldDisk = _cluster.Files(2).Clone();
        await _cluster.Start(2);
        await Destroy();
        await Found(changesRing: false);
        await Write(0, "new");
        await _world.Delay(TimeSpan.FromSeconds(3));

        await _cluster.Stop(2);
        _cluster.Revert(2, oldDisk);
        await _cluster.TryStart(2, init: false);
        await _world.Delay(TimeSpan.FromSeconds(10));

        Assert.All([0, 1], node => Assert.Equal(RingEpoch.First, _cluster.Ring(node)?.Epoch));
        Assert.False(_cluster.Node(0)!.Stopped.IsCompleted || _cluster.Node(1)!.Stopped.IsCompleted);
        Assert.Equal(["new"], await Values());
    });

    [Fact]
    public void A_context_stays_valid_on_every_node_after_a_restart_and_after_its_node_has_left() => _world.Run(async () =>
    {
        await Found(changesRing: false);
        await Write(0, "first");
        var contexts = new List<ReadOnlyMemory<byte>>();
        for (var node = 0; node < Nodes; node++) contexts.Add((await Read(node)).Context);
        await AssertAccepted(contexts, [0, 1, 2]);
        await _cluster.UpgradeAll();
        await _cluster.Connected();
        await AssertAccepted(contexts, [0, 1, 2]);

        var joiner = _cluster.Add();
        await _world.Delay(TimeSpan.FromSeconds(3));
        await _cluster.StageLeave(via: 0, leaver: 2);
        await _cluster.CommitStaged(0, ring => !ring.Contains(_cluster.Id(2)) && ring.Contains(_cluster.Id(joiner)));
        await _cluster.Settled();

        await AssertAccepted(contexts, [0, 1, joiner]);
    });

    [Fact]
    public void A_founder_that_has_not_heard_of_the_issuer_asks_for_a_retry() => _world.Run(async () =>
    {
        await _cluster.Start(0, init: true);
        await _cluster.Start(1, init: true);
        await _world.Delay(TimeSpan.FromSeconds(10));
        await Write(0, "first");
        var context = (await Read(0)).Context;
        await _cluster.Stop(0);
        await _cluster.Stop(1);
        await _cluster.Start(2, init: true);

        Assert.IsType<ClientProtocol.Busy>(await Send(2, "next", context));

        await _cluster.Start(0);
        await _cluster.Start(1);
        await _cluster.Connected();
        await _world.Delay(TimeSpan.FromSeconds(5));
        await AssertAccepted([context], [2]);
    });

    [Fact]
    public void A_context_from_before_an_upgrade_stays_valid() => _world.Run(async () =>
    {
        for (var node = 0; node < Nodes; node++) _cluster.Install(node, ClusterVersion.Lowest);
        await Found(changesRing: false);
        await Write(0, "first");
        var before = (await Read(0)).Context;

        await _cluster.UpgradeAll();
        while (_cluster.Ring(0)!.Level < ClusterVersion.Highest) await _world.Delay(TimeSpan.FromSeconds(1));
        await _cluster.Settled();

        Assert.Equal(before.ToArray(), (await Read(1)).Context.ToArray());
        await AssertAccepted([before], [0, 1, 2]);
    });

    [Fact]
    public void A_context_from_before_a_flush_replaces_no_later_write() => _world.Run(async () =>
    {
        await Found(changesRing: false);
        for (var i = 0; i < 5; i++) await Write(0, "old");
        var before = (await Read(0)).Context;
        await _cluster.Flush(via: 0, BucketName.Default);
        await Write(0, "new");

        await AssertAccepted([before], [0]);

        Assert.Equal(["next", "new"], (await Values()).OrderDescending());
    });

    private async Task Found(bool changesRing)
    {
        await _cluster.StartAll();
        await _cluster.Connected();
        await _world.Delay(TimeSpan.FromSeconds(1));
        if (changesRing) await _cluster.Flush(via: 1, BucketName.Default);
    }

    private async Task Destroy()
    {
        for (var node = 0; node < Nodes; node++)
        {
            await _cluster.Stop(node);
            _cluster.Wipe(node);
        }
    }

    private async Task AssertAccepted(IEnumerable<ReadOnlyMemory<byte>> contexts, int[] nodes)
    {
        foreach (var context in contexts)
        {
            foreach (var node in nodes) AssertDone(await Send(node, "next", context));
        }
    }

    private static void AssertDone(IWireMessage reply) =>
        Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.PutDone>(reply).Result);

    private async Task Write(int node, string value) => AssertDone(await Send(node, value, context: default));

    private Task<IWireMessage> Send(int node, string value, ReadOnlyMemory<byte> context) =>
        _cluster.Coordinator(node)!.Ask<IWireMessage>(
            new ClientProtocol.Put(new RequestId(1, ++_requests), Cart, Encoding.UTF8.GetBytes(value), Budget)
            {
                Mode = context.IsEmpty ? WriteMode.Overwrite : WriteMode.WithContext,
                Context = context,
            },
            Timeout.InfiniteTimeSpan);

    private Task<ClientProtocol.GetDone> Read(int node) => _cluster.Coordinator(node)!.Ask<ClientProtocol.GetDone>(
        new ClientProtocol.Get(new RequestId(1, ++_requests), Cart, Budget) { WantsContext = true }, Timeout.InfiniteTimeSpan);

    private async Task<IEnumerable<string>> Values() => SiblingView.Shown((await Read(0)).State, ConflictPolicy.Siblings, 0)
        .Select(version => Encoding.UTF8.GetString(version.Value.Span));
}
