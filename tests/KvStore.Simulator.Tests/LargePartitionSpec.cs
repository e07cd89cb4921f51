using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Counting;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Many keys share a tag. Listing and counting them must not read the whole partition.</summary>
public sealed class LargePartitionSpec : IDisposable
{
    private const int IndexedFrom = 100, PageKeys = 7, ValueBytes = 300;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly World _world = new(new SimulationOptions { MaxSteps = 2_000_000 });
    private SimulatedCluster _cluster = null!;
    private ulong _requests;

    private PartitionId Partition => _cluster.Ring(0)!.PartitionOf(KeyOf(0));

    private long Now => (World.Epoch + _world.Now).ToUnixTimeMilliseconds();

    [Fact]
    public void Pages_have_the_requested_size_and_list_each_live_key_once_also_after_a_crash_and_a_flush() => Run(async () =>
    {
        await Write(0, IndexedFrom - 1);
        Assert.Equal(0, Records(DataKeys.NamesOf(Partition, BucketName.Default)));
        await Write(IndexedFrom - 1, 1500);
        await Write(0, 1200, deletes: true);
        await Write(1200, 1250, _ => Now + 1000);
        await CrashAll();
        await _world.Delay(TimeSpan.FromSeconds(1));
        await Write(0, 10);
        await Listed([.. Enumerable.Range(0, 10), .. Enumerable.Range(1250, 250)]);

        await _cluster.Flush(0, BucketName.Default);
        await Write(2000, 2020);
        await Listed([.. Enumerable.Range(2000, 20)]);
        Assert.Equal(20, Records(DataKeys.NamesOf(Partition, BucketName.Default)));
    });

    [Fact]
    public void An_interrupted_build_is_finished_although_the_partition_is_small() => Run(async () =>
    {
        await Write(0, 10);
        _cluster.Node(0)!.Disk.Store.Put(DataKeys.Name(Partition, KeyOf(0), TokenOf(0)), []).ThrowIfRefused();
        await CrashAll();
        await _world.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(10, Records(DataKeys.NamesOf(Partition, BucketName.Default)));
        await _cluster.Flush(0, BucketName.Default);
        await _world.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(0, Records(DataKeys.NamesOf(Partition, BucketName.Default)));

        Token TokenOf(int key) => _cluster.Ring(0)!.Buckets.Find(BucketName.Default)!.TokenOf(KeyOf(key).Key);
    });

    [Fact]
    public void Nothing_that_an_older_release_would_not_maintain_is_stored_before_cluster_version_4() => Run(async () =>
    {
        await Replicate(2 * IndexedFrom);
        var store = _cluster.Node(0)!.Disk.Store;
        store.Flush();
        Assert.True(store.Statistics().Levels.Sum(level => level.Bytes) > 2 * IndexedFrom * ValueBytes, "a table is compressed");
        Assert.Equal((0, 0), (Records(DataKeys.NamesOf(Partition, BucketName.Default)), Records(DataKeys.TotalsOf(Partition))));

        await _cluster.UpgradeAll();
        while (!VersionGate.IsOpen(_cluster.Ring(0)!)) await _world.Delay(TimeSpan.FromSeconds(1));
        await Write(0, 1);
        await _world.Delay(TimeSpan.FromSeconds(1));
        await Listed([.. Enumerable.Range(0, 2 * IndexedFrom)]);
        Assert.Equal(1, Records(DataKeys.TotalsOf(Partition)));
    }, version: ClusterVersion.V4 - 1);

    [Fact]
    [Trait("Run", "Release")]
    public void Counts_follow_more_expiries_than_they_track_and_survive_a_crash_without_reading_all_keys() => Run(async () =>
    {
        var first = Now + 200_000;
        await Write(0, 50);
        await Write(50, 1550, key => first + (100 * (key - 50)));
        // A count that read the whole partition would include this record.
        for (var node = 0; node < 3; node++)
            _cluster.Node(node)!.Disk.Store.Put(DataKeys.State(Partition, KeyOf(-1)), Stored(KeyOf(0))).ThrowIfRefused();
        await CountedAt(first + 60_050, 50 + 899);
        await Write(1000, 1100, deletes: true);
        await Write(1100, 1110);
        await CrashAll();
        await CountedAt(first + 120_050, 50 + 10 + 299);
        await CountedAt(first + 200_000, 50 + 10);
    });

    [Fact]
    public void Totals_that_the_due_index_contradicts_are_replaced_by_a_full_count() => Run(async () =>
    {
        var expiresAt = Now + 60_000;
        await Write(0, 20, _ => expiresAt);
        await Write(20, 25);
        var (begin, end) = DataKeys.DueOf(Partition, BucketName.Default);
        for (var node = 0; node < 3; node++)
            _cluster.Node(node)!.Disk.Store.Write(new WriteBatch().DeleteRange(begin, end)).ThrowIfRefused();
        await CrashAll();
        await CountedAt(expiresAt + 1000, 5);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void The_keys_of_a_damaged_compressed_block_are_restored_from_the_other_replicas() => Run(async () =>
    {
        const int keys = 1000;
        await Write(0, keys);
        var store = _cluster.Node(0)!.Disk.Store;
        store.Flush();
        Assert.InRange(store.Statistics().Levels.Sum(level => level.Bytes), 1, keys * Stored(KeyOf(0)).Length / 2);
        _cluster.Crash(0, CrashKind.Reset);
        _cluster.DamageLargestTable(0);
        await _cluster.Start(0);
        Assert.InRange(Enumerable.Range(0, keys).Count(key => !IsReadable(KeyOf(key))), 1, keys / 4);
        await _world.Delay(TimeSpan.FromMinutes(2));
        Assert.All(Enumerable.Range(0, keys), key => Assert.True(IsReadable(KeyOf(key))));
    });

    [Fact]
    public void An_exchange_in_many_steps_finds_the_keys_that_either_side_lacks() => Run(async () =>
    {
        await Write(1, 200);
        int[] lone = [0, 1000, 555, 777, 999];
        foreach (var key in lone) await StoreOn(node: key % 2, key);
        _cluster.Node(0)!.AntiEntropy.Tell(AntiEntropyActor.Repair.Instance, ActorRefs.NoSender);
        await _world.Delay(TimeSpan.FromMinutes(1));
        foreach (var key in lone)
        {
            Assert.NotNull(Stored(KeyOf(key)));
            Assert.Equal(Stored(KeyOf(key)), _cluster.Node(1)!.Disk.Store.Get(DataKeys.State(Partition, KeyOf(key))));
        }
    });

    [Theory]
    [InlineData(ClusterVersion.V5, 1)]
    [InlineData(ClusterVersion.V6, 2)]
    public void Filters_omit_the_name_index_only_from_cluster_version_6(int version, byte tableFormat) => Run(async () =>
    {
        await Write(0, 2 * IndexedFrom);
        _cluster.Node(0)!.Disk.Store.Flush();
        var newest = _cluster.Files(0).List("/data").Where(name => name.EndsWith(".sst", StringComparison.Ordinal)).Max();
        using var table = _cluster.Files(0).OpenRead($"/data/{newest}");
        var versionAndMagic = new byte[12];
        table.Read(table.Length - versionAndMagic.Length, versionAndMagic);
        Assert.Equal(tableFormat, versionAndMagic[0]);
        await Listed([.. Enumerable.Range(0, 2 * IndexedFrom)]);
    }, version);

    public void Dispose() => _world.Dispose();

    private static BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of($"{{tag}}{number}"));

    private void Run(Func<Task> test, int version = ClusterVersion.Highest)
    {
        _cluster = new SimulatedCluster(_world, nodes: 3)
        {
            ReplicaOptions = new ReplicaOptions { IndexedFromKeys = IndexedFrom, ExchangeStepBytes = 10 * ValueBytes },
        };
        for (var node = 0; node < 3; node++) _cluster.Install(node, version);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await test();
        });
    }

    private async Task CrashAll()
    {
        await _world.Delay(TimeSpan.FromSeconds(1));
        for (var node = 0; node < 3; node++) _cluster.Crash(node, CrashKind.Reset);
        for (var node = 0; node < 3; node++) await _cluster.Start(node);
        await _cluster.Connected();
    }

    private async Task Write(int from, int to, Func<int, long>? expiryOf = null, bool deletes = false)
    {
        ReadOnlyMemory<byte>? value = null;
        if (!deletes) value = new byte[ValueBytes];
        foreach (var keys in Enumerable.Range(from, to - from).Chunk(50))
        {
            var replies = await Task.WhenAll(keys.Select(key => Ask<ClientProtocol.PutDone>(
                new ClientProtocol.Put(new RequestId(9, ++_requests), KeyOf(key), value, Budget)
                {
                    ExpiresAt = expiryOf?.Invoke(key) ?? 0,
                })));
            Assert.All(replies, reply => Assert.Equal(RequestResult.Done, reply.Result));
        }
        await _world.Delay(TimeSpan.FromSeconds(1));
    }

    /// <summary>Sends keys to every replica, as a coordinator of an earlier release does.</summary>
    private async Task Replicate(int keys)
    {
        for (var key = 0; key < keys; key++)
        {
            for (var node = 0; node < 3; node++) await StoreOn(node, key);
        }
    }

    private async Task StoreOn(int node, int key)
    {
        var dot = new Dot(Incarnation.Of(new NodeId(9, 9), 1, 1), (ulong)key + 1);
        var state = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(dot, new byte[ValueBytes]));
        var request = new ReplicaProtocol.StoreReplica(_cluster.Ring(0)!.Epoch, Partition, KeyOf(key), state, null, Budget);
        await _cluster.Replicas(node).Ask<ReplicaProtocol.ReplicaStored>(request, Timeout.InfiniteTimeSpan);
    }

    private async Task Listed(int[] expected)
    {
        var keys = new List<Key>();
        var next = (ScanPosition?)ScanPosition.Of(Partition, _cluster.Ring(0)!.PartitionCount);
        while (next is { } from && _cluster.Ring(0)!.PartitionOf(from.First) == Partition)
        {
            var page = (await Ask<ClientProtocol.KeysListed>(
                new ClientProtocol.ListKeys(new RequestId(9, ++_requests), BucketName.Default, from, PageKeys, Budget))).Outcome;
            Assert.Equal(GetResult.Done, page.Result);
            Assert.InRange(page.Keys.Length, 0, PageKeys);
            Assert.All(page.Keys, key => Assert.True(key.IsAgreed));
            keys.AddRange(page.Keys.Select(key => key.Key));
            next = page.Next;
        }
        Assert.Equal(expected.Select(key => KeyOf(key).Key).Order(), keys.Order());
    }

    private async Task CountedAt(long time, long keys)
    {
        await _world.Delay(TimeSpan.FromMilliseconds(time - Now));
        Assert.Equal(keys, await Count());
    }

    private async Task<long> Count()
    {
        var counted = await Ask<KeysCounted>(
            new CountKeys(BucketName.Default, IsEstimate: false, new HashSet<PartitionId> { Partition }));
        Assert.Empty(counted.Open);
        return counted.Sum.Keys;
    }

    private byte[] Stored(BucketKey key) => _cluster.Node(0)!.Disk.Store.Get(DataKeys.State(Partition, key))!;

    private bool IsReadable(BucketKey key) =>
        _cluster.Node(0)!.Disk.Load(DataKeys.State(Partition, key)).Set is { IsEmpty: false };

    private int Records((byte[] Begin, byte[] End) range)
    {
        using var at = _cluster.Node(0)!.Disk.Store.NewIterator(
            new IterateOptions { LowerBound = range.Begin, UpperBound = range.End });
        var count = 0;
        for (at.SeekToFirst(); at.Valid; at.Next()) count++;
        return count;
    }

    private Task<T> Ask<T>(object request) => _cluster.Coordinator(0)!.Ask<T>(request, Timeout.InfiniteTimeSpan);
}
