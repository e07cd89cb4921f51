using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>One partition has several batches of keys. A third node joins two, so that it receives every partition.</summary>
public sealed class BulkWorkSpec : IDisposable
{
    private const int Keys = 1200, Joiner = 2;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly World _world = new(new SimulationOptions { MaxSteps = 2_000_000 });
    private SimulatedCluster _cluster = null!;
    private ulong _requests;

    private PartitionId Partition => _cluster.Ring(0)!.PartitionOf(KeyOf(0));

    private bool HasPartOfImage => _cluster.Node(Joiner) is { } joiner
        && joiner.ImageTransfers.Snapshot().Any(transfer => transfer.BytesDone > 0 && transfer.BytesDone < transfer.Length);

    [Fact]
    public void A_partition_is_listed_in_one_page_and_moves_as_an_image() => Run(async () =>
    {
        var from = ScanPosition.Of(Partition, _cluster.Ring(0)!.PartitionCount);
        var list = new ClientProtocol.ListKeys(new RequestId(9, ++_requests), BucketName.Default, from, Keys, Budget);
        Assert.Equal(Keys, (await Ask<ClientProtocol.KeysListed>(list)).Outcome.Keys.Length);
        var matched = await Ask<ClientProtocol.KeysListed>(list with { Pattern = Key.Of("*}7") });
        Assert.Equal(new ListedKey(KeyOf(7).Key, true), Assert.Single(matched.Outcome.Keys));
        foreach (var (glob, keys) in new[] { ("{tag}7", 1), ("{tag}7?", 10), (@"{t\ag}[78]", 2), ("{tag}7*", 111), ("x*", 0) })
            Assert.Equal(keys, (await Ask<ClientProtocol.KeysListed>(list with { Pattern = Key.Of(glob) })).Outcome.Keys.Length);

        await BeginJoin();
        await Moved();
        Assert.NotEqual(0, _cluster.Node(Joiner)!.ImageTransfers.BytesReceived);
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(true)]
    [InlineData(false)]
    public void No_key_is_lost_when_a_crash_or_a_write_interrupts_an_image(bool crashes) => Run(async () =>
    {
        await BeginJoin();
        while (!HasPartOfImage) await _world.Delay(TimeSpan.FromMicroseconds(100));
        if (crashes)
        {
            _cluster.Crash(Joiner, CrashKind.Reset);
            await _cluster.Start(Joiner);
        }
        else await Ask<ClientProtocol.PutDone>(new ClientProtocol.Put(new(9, ++_requests), KeyOf(0), new byte[1], Budget));
        await Moved();
    });

    [Fact]
    [Trait("Run", "Release")]
    public void Only_a_partition_that_an_epoch_advances_refuses_the_epoch_before() => Run(async () =>
    {
        await BeginJoin();
        var served = 0;
        for (var before = _cluster.Ring(0)!; before.IsChanging; await _world.Delay(TimeSpan.FromMilliseconds(1)))
        {
            var ring = _cluster.Ring(0)!;
            if (ring.Epoch == before.Epoch) continue;
            var replies = await Task.WhenAll(ring.Partitions.Select(partition => _cluster.Replicas(0).Ask(
                new ReplicaProtocol.ReadReplica(before.Epoch, partition, KeyOf(0), Budget), Timeout.InfiniteTimeSpan)));
            foreach (var partition in ring.Partitions.Where(partition => replies[partition.Value] is ReplicaProtocol.ReplicaRead))
            {
                Assert.Equal(before.PhaseOf(partition), ring.PhaseOf(partition));
                served++;
            }
            before = ring;
        }
        Assert.NotEqual(0, served);
    });

    public void Dispose() => _world.Dispose();

    private static BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of($"{{tag}}{number}"));

    /// <summary>Random bytes do not compress, so the image has several chunks.</summary>
    private static byte[] ValueOf(int number)
    {
        var value = new byte[2000];
        new Random(number).NextBytes(value);
        return value;
    }

    private void Run(Func<Task> test)
    {
        _cluster = new SimulatedCluster(_world, nodes: 2);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            var tomorrow = World.Epoch.AddDays(1).ToUnixTimeMilliseconds();
            var keys = Enumerable.Range(0, Keys).Select(number =>
                new RestoredKey(KeyOf(number).Key, [new RestoredValue(ValueOf(number), number % 100 == 1 ? tomorrow : 0)]));
            foreach (var some in keys.Chunk(200))
            {
                var batch = RestoreCodec.Encode(new RestoreBatch([.. some], Replaces: true));
                var done = await Ask<ClientProtocol.CommandDone>(
                    new ClientProtocol.RunCommand(new RequestId(9, ++_requests), KeyOf(0), batch, Budget));
                Assert.Equal(RequestResult.Done, done.Result);
            }
            await _world.Delay(TimeSpan.FromSeconds(1));
            await test();
        });
    }

    private async Task BeginJoin()
    {
        _cluster.Add();
        _ = _cluster.CommitStaged(0, ring => ring.Members.Length > Joiner);
        while (!_cluster.Ring(0)!.IsChanging) await _world.Delay(TimeSpan.FromMilliseconds(1));
    }

    private async Task Moved()
    {
        await _cluster.Settled();
        foreach (var prefix in new[] { DataKeys.States(Partition), DataKeys.DueOf(Partition, BucketName.Default).Begin[..4] })
            Assert.Equal(Records(0, prefix), Records(Joiner, prefix));
        Assert.Equal(Keys, _cluster.Node(Joiner)!.Disk.Keys[Partition.Value]);
    }

    private List<(string, int)> Records(int node, byte[] prefix)
    {
        using var at = _cluster.Node(node)!.Disk.Store.NewIterator(new IterateOptions { Prefix = prefix });
        var records = new List<(string, int)>();
        for (at.SeekToFirst(); at.Valid; at.Next()) records.Add((Convert.ToHexString(at.Key), at.Value.Length));
        return records;
    }

    private Task<T> Ask<T>(object request) => _cluster.Coordinator(0)!.Ask<T>(request, Timeout.InfiniteTimeSpan);
}
