using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Whole nodes heal a partition's log after its stored keys have been changed behind their backs.</summary>
public sealed class LogHealingSpec : IDisposable
{
    private static readonly BucketKey Counter = new(RegisterClients.Bucket, Key.Of("n"));
    private static readonly WriteOptions Synced = new() { Durability = Durability.Group };

    private readonly World _world = new(new SimulationOptions { Seed = (ulong)LongForm.FirstSeed });
    private SimulatedCluster _cluster = null!;
    private LogKeys _keys = null!;
    private ulong _requests;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void A_node_with_an_unreadable_state_votes_again() => Run(async () =>
    {
        Disk(0).Store.Put(_keys.State, [0xFF], Synced);
        _cluster.Crash(0, CrashKind.Reset);
        await StartAndHeal(0);
        await _cluster.Stop(1);
        Assert.Equal("2", await Add(0, 1));
    });

    [Fact]
    public void After_a_revert_the_minority_keeps_a_checkpoint_and_follows_the_majority() => Run(async () =>
    {
        var snapshot = SnapshotOfLog(2);
        await _cluster.Stop(1);
        await Add(0, 10);
        await _cluster.Stop(0);
        Disk(2).Store.Write(snapshot, Synced);
        _cluster.Crash(2, CrashKind.Reset);
        await Task.WhenAll(_cluster.Start(1), _cluster.Start(2));
        Assert.Equal("101", await Add(1, 100));

        await StartAndHeal(0);

        Assert.Equal([true, false, false], Enumerable.Range(0, 3).Select(node => Disk(node).Forks.Exist));
        await _cluster.Stop(1);
        Assert.Equal("102", await Add(0, 1));
    });

    private void Run(Func<Task> scenario)
    {
        _cluster = new SimulatedCluster(_world, nodes: 3, "", Scenario.Named("strong")!.Buckets);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            _keys = new LogKeys(_cluster.Ring(0)!.PartitionOf(Counter));
            await Add(0, 1);
            await scenario();
        });
    }

    private NodeDisk Disk(int node) => _cluster.Node(node)!.Disk;

    private async Task StartAndHeal(int node)
    {
        await _cluster.Start(node);
        await _world.Delay(TimeSpan.FromSeconds(15));
        Assert.Empty(Disk(node).LogHealth.Problems);
        Assert.Equal(1, Disk(node).LogHealth.Repairs);
        Assert.Empty(await LogCheck.Check(_world, _cluster));
    }

    /// <summary>Returns the writes that put the log back as it is now.</summary>
    private WriteBatch SnapshotOfLog(int node)
    {
        var batch = new WriteBatch();
        var end = _keys.Row([0xFF]);
        batch.DeleteRange(_keys.State, end);
        using var stored = Disk(node).Store.NewIterator(new IterateOptions { LowerBound = _keys.State, UpperBound = end });
        for (stored.SeekToFirst(); stored.Valid; stored.Next()) batch.Put(stored.Key, stored.Value);
        return batch;
    }

    /// <summary>Waits for a failover, increments the counter, and lets the members store the result.</summary>
    private async Task<string> Add(int node, int amount)
    {
        await _world.Delay(TimeSpan.FromSeconds(10));
        var command = new Invocation("INCRBY", ["n"u8.ToArray(), System.Text.Encoding.ASCII.GetBytes($"{amount}")]);
        var request = new ClientProtocol.RunCommand(
            new RequestId(1, ++_requests), Counter, InvocationCodec.Encode(command), TimeSpan.FromSeconds(5));
        var reply = await _cluster.Coordinator(node)!.Ask<ClientProtocol.CommandDone>(request, Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, reply.Result);
        Assert.True(ReplyCodec.TryRead(reply.Answer, out var answer));
        await _world.Delay(TimeSpan.FromSeconds(3));
        return CommandSession.TextsOf(answer).Single();
    }
}
