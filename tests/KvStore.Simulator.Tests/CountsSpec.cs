using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Data;
using KvStore.Node.Counting;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Three nodes count the keys of a default and of a strong bucket, and leave no partition to be listed.</summary>
public sealed class CountsSpec : IDisposable
{
    private static readonly BucketName[] Buckets = [BucketName.Default, RegisterClients.Bucket];
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly World _world = new(SimulationOptions.Draw(1, "counts"));
    private SimulatedCluster _cluster = null!;
    private ulong _requests;

    [Fact]
    public void Counts_follow_writes_deletes_expiry_and_emptying_also_while_a_node_is_down() => Run(async () =>
    {
        await Counted(0);
        await Write(0, 20);
        await Counted(20);
        await Write(15, 25, expiresAt: (World.Epoch + _world.Now).AddMinutes(1).ToUnixTimeMilliseconds());
        await Counted(25);
        _cluster.Crash(2, CrashKind.Silent);
        await _world.Delay(TimeSpan.FromMinutes(2));
        await Counted(15);
        await Write(0, 5, deletes: true);
        await Counted(10);
        foreach (var bucket in Buckets)
            await _cluster
                .Node(0)!.RingOwner.Ask(new RingCommands.ChangeBucket(new BucketChange.Empty(bucket)), Timeout.InfiniteTimeSpan);
        await Counted(0);
        await Write(5, 8);
        await Counted(3);
    });

    [Fact]
    public void A_damaged_key_counts_once_when_the_others_have_brought_it_back() => Run(async () =>
    {
        await Write(0, 5);
        await Counted(5);
        var key = KeyOf(BucketName.Default, 0);
        _cluster.Node(0)!.Disk.Store.Put(DataKeys.State(PartitionOf(key.Bucket), key), [0xFF]).ThrowIfRefused();
        await _cluster.Replicas(0).Ask<IWireMessage>(
            new ReplicaProtocol.ReadReplica(_cluster.Ring(0)!.Epoch, PartitionOf(key.Bucket), key, Budget),
            Timeout.InfiniteTimeSpan);
        await Counted(5);
        Assert.Empty(await Convergence.Check(_world, _cluster, [key]));
        Assert.Empty(await CountCheck.Check(_world, _cluster, [key], allAreComplete: true));
    });

    public void Dispose() => _world.Dispose();

    private static BucketKey KeyOf(BucketName bucket, int number) => new(bucket, Key.Of($"k{number:00}"));

    /// <summary>Returns the partition of the bucket's first key.</summary>
    private PartitionId PartitionOf(BucketName bucket) => _cluster.Ring(0)!.PreferenceList(KeyOf(bucket, 0), 1).Partition;

    private void Run(Func<Task> test)
    {
        _cluster = new SimulatedCluster(_world, nodes: 3, "", Scenario.Named("strong")!.Buckets);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await test();
        });
    }

    private async Task Write(int from, int to, bool deletes = false, long expiresAt = 0)
    {
        ReadOnlyMemory<byte>? value = null;
        if (!deletes) value = new byte[7];
        StrongOperation command = value is { } data
            ? new StrongOperation.Put(data) { ExpiresAt = expiresAt }
            : new StrongOperation.Delete();
        for (var i = from; i < to; i++)
        {
            var put = new ClientProtocol.Put(new RequestId(9, ++_requests), KeyOf(Buckets[0], i), value, Budget)
            {
                ExpiresAt = expiresAt,
            };
            Assert.Equal(RequestResult.Done, (await Ask<ClientProtocol.PutDone>(put)).Result);
            await Ask<ClientProtocol.StrongKeyDone>(
                new ClientProtocol.StrongKeyRequest(new RequestId(9, ++_requests), KeyOf(Buckets[1], i), command, Budget));
        }
    }

    private async Task Counted(long keys)
    {
        foreach (var bucket in Buckets)
        {
            var counted = await Count(bucket);
            Assert.Equal((bucket, 0, keys, 10 * keys), (bucket, counted.Open.Length, counted.Sum.Keys, counted.Sum.Bytes));
        }
    }

    private Task<KeysCounted> Count(BucketName bucket) =>
        Ask<KeysCounted>(new CountKeys(bucket, IsEstimate: false));

    private Task<T> Ask<T>(object request) => _cluster.Coordinator(0)!.Ask<T>(request, Timeout.InfiniteTimeSpan);
}
