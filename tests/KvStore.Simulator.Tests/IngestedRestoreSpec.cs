using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Restores sorted ranges into one partition of three nodes, whose keys are already being counted.</summary>
public sealed class IngestedRestoreSpec : IDisposable
{
    private const int Keys = RestoreBatch.MaxValues;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);
    private static readonly int[] Nodes = [0, 1, 2];

    private readonly World _world = new(new SimulationOptions { MaxSteps = 4_000_000 });
    private SimulatedCluster _cluster = null!;
    private ulong _requests;

    private PartitionId Partition => _cluster.Ring(0)!.PartitionOf(KeyOf(0));

    [Fact]
    public void Each_vacant_range_becomes_a_table_and_an_existing_key_is_kept() => Run(async () =>
    {
        await Put(5);
        var replies = await Task.WhenAll(Restore(0), Restore(1), Restore(2));
        Assert.Equal((byte)RestoreOutcome.Kept, replies[0].Answer.Span[5]);
        await AssertStored(3 * Keys);
        Assert.All(Nodes, node => Assert.Equal(2, TablesOf(node)));
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_write_during_an_ingestion_is_not_lost() => Run(async () =>
    {
        for (var range = 0; range < 4; range++)
        {
            var restored = Restore(range);
            await _world.Delay(TimeSpan.FromMilliseconds(range));
            await Task.WhenAll(restored, Put((range * Keys) + 5));
        }
        await AssertStored(4 * Keys);
        for (var range = 0; range < 4; range++)
        {
            var state = DataKeys.State(Partition, KeyOf((range * Keys) + 5));
            Assert.All(Nodes, node => Assert.InRange(_cluster.Node(node)!.Disk.Store.Get(state)!.Length, 1000, 2000));
        }
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_crash_between_a_table_and_its_acknowledgment_leaves_the_counts_right() => Run(async () =>
    {
        await Put(Keys);
        var restored = Restore(0);
        while (TablesOf(1) == 0) await _world.Delay(TimeSpan.FromMicroseconds(20));
        _cluster.Crash(1, CrashKind.Reset);
        await _cluster.Start(1);
        await _cluster.Connected();
        await restored;
        await AssertStored(Keys + 1);
    });

    public void Dispose() => _world.Dispose();

    private static BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of($"{{tag}}{number:D5}"));

    private void Run(Func<Task> test)
    {
        _cluster = new SimulatedCluster(_world, nodes: 3);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await AssertStored(0);
            await test();
        });
    }

    private int TablesOf(int node) => _cluster.Node(node)!.Disk.Store.Statistics().Levels.Skip(1).Sum(level => level.Tables);

    private async Task AssertStored(long keys)
    {
        await _world.Delay(TimeSpan.FromSeconds(1));
        foreach (var node in Nodes)
        {
            var count = new ReplicaProtocol.CountReplica(_cluster.Ring(0)!.Epoch, Partition, BucketName.Default, false);
            var counted = await _cluster.Replicas(node).Ask<ReplicaProtocol.ReplicaCounted>(count, Timeout.InfiniteTimeSpan);
            Assert.Equal(keys, counted.Tally.Keys);
            Assert.Equal(keys, _cluster.Node(node)!.Disk.Keys[Partition.Value]);
        }
    }

    private Task<ClientProtocol.CommandDone> Restore(int range)
    {
        var tomorrow = World.Epoch.AddDays(1).ToUnixTimeMilliseconds();
        var keys = Enumerable.Range(range * Keys, Keys).Select(number =>
            new RestoredKey(KeyOf(number).Key, [new RestoredValue(new byte[8], number % 100 == 1 ? tomorrow : 0)]));
        var batch = RestoreCodec.Encode(new RestoreBatch([.. keys], Replaces: false));
        return Ask<ClientProtocol.CommandDone>(new ClientProtocol.RunCommand(new(9, ++_requests), KeyOf(0), batch, Budget));
    }

    private Task<ClientProtocol.PutDone> Put(int number) =>
        Ask<ClientProtocol.PutDone>(new ClientProtocol.Put(new(9, ++_requests), KeyOf(number), new byte[1000], Budget));

    private Task<T> Ask<T>(object request) => _cluster.Coordinator(0)!.Ask<T>(request, Timeout.InfiniteTimeSpan);
}
