using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Counting;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Three simulated nodes, whose keys share a tag and therefore a partition.</summary>
public abstract class LargePartitionTests : IDisposable
{
    private protected const int IndexedFrom = 100, PageKeys = 7, ValueBytes = 300;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private ulong _requests;

    private protected World World { get; } = new(new SimulationOptions { MaxSteps = 2_000_000 });

    private protected SimulatedCluster Cluster { get; private set; } = null!;

    private protected PartitionId Partition => Cluster.Ring(0)!.PartitionOf(KeyOf(0));

    private protected long Now => (Worlds.World.Epoch + World.Now).ToUnixTimeMilliseconds();

    public void Dispose()
    {
        World.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static BucketKey KeyOf(int number, BucketName? bucket = null) =>
        new(bucket ?? BucketName.Default, Key.Of($"{{tag}}{number}"));

    private protected void Run(Func<Task> test, int version = ClusterVersion.Highest)
    {
        Cluster = new SimulatedCluster(World, nodes: 3)
        {
            ReplicaOptions = new ReplicaOptions
            {
                IndexedFromKeys = IndexedFrom, ExchangeStepBytes = 10 * ValueBytes, MinChangesPerCheckpoint = 64,
            },
        };
        for (var node = 0; node < 3; node++) Cluster.Install(node, version);
        World.Run(async () =>
        {
            await Cluster.StartAll();
            await Cluster.Connected();
            await test();
        });
    }

    private protected async Task CrashAll()
    {
        await World.Delay(TimeSpan.FromSeconds(1));
        for (var node = 0; node < 3; node++) Cluster.Crash(node, CrashKind.Reset);
        for (var node = 0; node < 3; node++) await Cluster.Start(node);
        await Cluster.Connected();
    }

    private protected async Task Write(
        int from, int to, Func<int, long>? expiryOf = null, bool deletes = false, BucketName? bucket = null)
    {
        ReadOnlyMemory<byte>? value = null;
        if (!deletes) value = new byte[ValueBytes];
        foreach (var keys in Enumerable.Range(from, to - from).Chunk(50))
        {
            var replies = await Task.WhenAll(keys.Select(key => Ask<ClientProtocol.PutDone>(
                new ClientProtocol.Put(new RequestId(9, ++_requests), KeyOf(key, bucket), value, Budget)
                {
                    ExpiresAt = expiryOf?.Invoke(key) ?? 0,
                })));
            Assert.All(replies, reply => Assert.Equal(RequestResult.Done, reply.Result));
        }
        await World.Delay(TimeSpan.FromSeconds(1));
    }

    /// <summary>Sends keys to every replica, as a coordinator of an earlier release does.</summary>
    private protected async Task Replicate(int keys)
    {
        for (var key = 0; key < keys; key++)
        {
            for (var node = 0; node < 3; node++) await StoreOn(node, key);
        }
    }

    private protected async Task StoreOn(int node, int key)
    {
        var dot = new Dot(Incarnation.Of(new NodeId(9, 9), 1, 1), (ulong)key + 1);
        var state = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(dot, new byte[ValueBytes]));
        var request = new ReplicaProtocol.StoreReplica(Cluster.Ring(0)!.Epoch, Partition, KeyOf(key), state, null, Budget);
        await Cluster.Replicas(node).Ask<ReplicaProtocol.ReplicaStored>(request, Timeout.InfiniteTimeSpan);
    }

    private protected async Task Listed(int[] expected, string? pattern = null)
    {
        var keys = new List<Key>();
        var next = (ScanPosition?)ScanPosition.Of(Partition, Cluster.Ring(0)!.PartitionCount);
        while (next is { } from && Cluster.Ring(0)!.PartitionOf(from.First) == Partition)
        {
            var page = (await Ask<ClientProtocol.KeysListed>(
                new ClientProtocol.ListKeys(new RequestId(9, ++_requests), BucketName.Default, from, PageKeys, Budget)
                {
                    Pattern = pattern is null ? null : Key.Of(pattern),
                })).Outcome;
            Assert.Equal(GetResult.Done, page.Result);
            Assert.InRange(page.Keys.Length, 0, PageKeys);
            Assert.All(page.Keys, key => Assert.True(key.IsAgreed));
            keys.AddRange(page.Keys.Select(key => key.Key));
            next = page.Next;
        }
        Assert.Equal(expected.Select(key => KeyOf(key).Key).Order(), keys.Order());
    }

    private protected async Task CountedAt(long time, long keys)
    {
        await World.Delay(TimeSpan.FromMilliseconds(time - Now));
        Assert.Equal(keys, await Count());
    }

    private protected async Task<long> Count()
    {
        var counted = await Ask<KeysCounted>(
            new CountKeys(BucketName.Default, IsEstimate: false, new HashSet<PartitionId> { Partition }));
        Assert.Empty(counted.Open);
        return counted.Sum.Keys;
    }

    private protected byte[] Stored(BucketKey key) =>
        Cluster.Node(0)!.Disk.Store.Get(DataKeys.State(Partition, key))!;

    private protected bool IsReadable(BucketKey key) =>
        Cluster.Node(0)!.Disk.Load(DataKeys.State(Partition, key)).Set is { IsEmpty: false };

    private protected int Records((byte[] Begin, byte[] End) range)
    {
        using var at = Cluster.Node(0)!.Disk.Store.NewIterator(
            new IterateOptions { LowerBound = range.Begin, UpperBound = range.End });
        var count = 0;
        for (at.SeekToFirst(); at.Valid; at.Next()) count++;
        return count;
    }

    private protected Task<T> Ask<T>(object request) =>
        Cluster.Coordinator(0)!.Ask<T>(request, Timeout.InfiniteTimeSpan);
}
