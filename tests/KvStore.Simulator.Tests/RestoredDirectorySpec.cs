using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Data;
using KvStore.Node;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Tests nodes that start from copies of their data directories, and nodes that must not be mistaken for them.</summary>
public sealed class RestoredDirectorySpec : IDisposable
{
    private const string GoneBack = "has gone back in time";
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3), Gossip = TimeSpan.FromSeconds(7);
    private static readonly BucketKey Lock = new(RegisterClients.Bucket, Key.Of("lock"));

    private readonly World _world = new(new SimulationOptions { MaxSteps = 5_000_000 });
    private SimulatedCluster _cluster = null!;
    private ulong _requests;
    private int _keys;

    [Fact]
    public void A_restored_node_stops_however_often_it_starts_and_its_current_directory_is_still_accepted() => Run("", async () =>
    {
        var snapshot = _cluster.Files(2).Clone();
        await Write();
        _cluster.Crash(2, CrashKind.Reset);
        var current = _cluster.Files(2);
        _cluster.Revert(2, snapshot);

        for (var start = 0; start < 3; start++) await AssertStops(2);

        _cluster.Revert(2, current);
        await _cluster.Start(2);
        await AssertAllServe();
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_restored_node_is_noticed_after_it_has_run_past_its_old_position() =>
        Run("", async () =>
        {
            var snapshot = _cluster.Files(2).Clone();
            await Write();
            var reached = _cluster.Node(2)!.Disk.Store.LastSequence;
            foreach (var node in (int[])[0, 1, 2]) _cluster.Crash(node, CrashKind.Reset);
            _cluster.Revert(2, snapshot);
            await _cluster.Start(2);
            var store = _cluster.Node(2)!.Disk.Store;
            while (store.LastSequence <= reached) store.Put(DataKeys.Generation, []).ThrowIfRefused();
            await _cluster.Stop(2);
            await _cluster.Start(2);
            var stopped = _cluster.Node(2)!.Stopped;

            await _cluster.Start(0);
            await _world.Delay(Gossip);

            Assert.True(stopped.IsCompleted);
        });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("group")]
    [InlineData("interval")]
    [InlineData("none")]
    public void Power_failures_under_load_raise_no_alarm(string sync) => Run($"kv-store.storage.sync = {sync}", async () =>
    {
        for (var round = 0; round < 6; round++)
        {
            for (var until = _world.Now + _world.Random.Between(Budget, Gossip); _world.Now < until;)
                await Task.WhenAll(Put(_keys++), _world.Delay(TimeSpan.FromMilliseconds(90)));
            int[] victims = round % 3 == 2 ? [0, 1, 2] : [round % 3 + 1];
            foreach (var node in victims) _cluster.Crash(node, CrashKind.Silent);
            foreach (var node in victims) await _cluster.Start(node);
            await AssertAllServe();
        }
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_cold_copy_of_all_nodes_starts() => Run("", async () =>
    {
        for (var node = 0; node < 3; node++) await _cluster.Stop(node);
        var copies = Enumerable.Range(0, 3).Select(node => _cluster.Files(node).Clone()).ToArray();
        for (var node = 0; node < 3; node++) await _cluster.Start(node);
        await AssertAllServe();
        await Write();

        Restore(copies);
        for (var node = 0; node < 3; node++) await _cluster.Start(node);

        await AssertAllServe();
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(false)]
    [InlineData(true)]
    public void Snapshots_of_all_nodes_are_not_set_aside_and_can_be_readmitted(bool areStoppedInTurn) =>
        Run(MembershipScenarios.Settings, async () =>
        {
            var snapshots = new MemoryFileSystem[3];
            var keys = _keys;
            for (var node = 0; node < 3; node++)
            {
                if (areStoppedInTurn) await _cluster.Stop(node);
                snapshots[node] = _cluster.Files(node).Clone();
                if (areStoppedInTurn) await _cluster.Start(node);
                await AssertAllServe();
                await Write();
            }
            var lastToken = await PutLock();
            Restore(snapshots);
            new Unattended(_world, _cluster).Start(2);
            await _world.Delay(Gossip);
            foreach (var node in (int[])[0, 1]) await AssertStops(node, withoutId: true);

            await _cluster.Stop(2);
            for (var node = 0; node < 3; node++) _cluster.Readmit(node);
            for (var node = 0; node < 3; node++) await _cluster.Start(node);

            await AssertAllServe();
            Assert.Equal(1, _cluster.Ring(0)!.Rewinds.Count);
            Assert.True(await PutLock() > lastToken);
            for (var key = 0; key < keys; key++) await AssertHas(key);
        });

    private static BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of($"k{number}"));

    public void Dispose() => _world.Dispose();

    private void Run(string settings, Func<Task> script)
    {
        _cluster = new SimulatedCluster(_world, nodes: 3, settings, Scenario.Named("strong")!.Buckets);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await Write();
            await script();
        });
    }

    private void Restore(MemoryFileSystem[] copies)
    {
        for (var node = 0; node < 3; node++)
        {
            _cluster.Crash(node, CrashKind.Reset);
            _cluster.Revert(node, copies[node]);
        }
    }

    /// <param name="node">A node that is down.</param>
    /// <param name="withoutId">Whether its settings would let it take a new id.</param>
    private async Task AssertStops(int node, bool withoutId = false)
    {
        if (withoutId) _cluster.Set(node, new Unattended(_world, _cluster).WithoutId);
        string reason;
        try
        {
            await _cluster.Start(node);
            reason = await _cluster.Node(node)!.Stopped;
        }
        catch (NodeStoppedException stopped)
        {
            reason = stopped.Message;
        }
        Assert.Contains(GoneBack, reason, StringComparison.Ordinal);
        Assert.DoesNotContain("RETIRED", _cluster.Files(node).List("/data"));
        _cluster.Crash(node, CrashKind.Reset);
    }

    private async Task AssertAllServe()
    {
        await _world.Delay(Gossip);
        for (var node = 0; node < 3; node++) Assert.False(_cluster.Node(node)!.Stopped.IsCompleted, $"n{node + 1} has stopped");
        await _cluster.Connected();
    }

    /// <summary>Writes to both kinds of bucket, and waits until the peers have saved the new positions.</summary>
    private async Task Write()
    {
        for (var count = 0; count < 5; count++) await Put(_keys++);
        await PutLock();
        await _world.Delay(Gossip);
    }

    private async Task Put(int key)
    {
        var answer = await Ask(new ClientProtocol.Put(NextId(), KeyOf(key), Encoding.UTF8.GetBytes($"v{key}"), Budget));
        Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.PutDone>(answer).Result);
    }

    private async Task<ulong> PutLock()
    {
        var answer = await Ask(new ClientProtocol.StrongKeyRequest(NextId(), Lock, new StrongOperation.Put(new byte[1]), Budget));
        return Assert.IsType<StrongOutcome.Done>(Assert.IsType<ClientProtocol.StrongKeyDone>(answer).Outcome).Value.Version;
    }

    private async Task AssertHas(int key)
    {
        var answer = await Ask(new ClientProtocol.Get(NextId(), KeyOf(key), Budget));
        Assert.False(Assert.IsType<ClientProtocol.GetDone>(answer).State.IsEmpty);
    }

    private RequestId NextId() => new(9, ++_requests);

    private Task<IWireMessage> Ask(IWireMessage request) =>
        _cluster.Coordinator(0)!.Ask<IWireMessage>(request, Timeout.InfiniteTimeSpan);
}
