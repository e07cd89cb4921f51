using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Data that has moved is deleted: after a ring change, every key is stored only on its primaries.</summary>
public sealed class CleanupSpec
{
    private const int Keys = 60;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);

    [Fact]
    public void After_a_node_has_joined_the_others_hold_nothing_that_is_not_theirs()
    {
        using var world = new World(SimulationOptions.Draw(1, "leftovers"));
        var cluster = new SimulatedCluster(world, nodes: 3);
        var moved = 0L;
        var held = 0L;
        world.Run(async () =>
        {
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(5));
            for (ulong i = 1; i <= Keys; i++)
            {
                var key = new BucketKey(BucketName.Default, Key.Of($"k{i}"));
                var put = new ClientProtocol.Put(new RequestId(9, i), key, Encoding.UTF8.GetBytes($"v{i}"), Budget);
                var answer = await cluster.Coordinator(0)!.Ask<IWireMessage>(put, Timeout.InfiniteTimeSpan);
                Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.PutDone>(answer).Result);
            }
            cluster.Add();
            await cluster.CommitStaged(0, ring => ring.Members.Length == 4);
            await cluster.Settled();
            moved = Held(cluster);
            await world.Delay(TimeSpan.FromMinutes(2));
            held = Held(cluster);
        });
        Assert.True(moved > 3 * Keys, "nothing has moved");
        Assert.Equal(3 * Keys, held);
    }

    /// <summary>A write that replaces an unreadable copy cannot delete the entry of that copy's expiry.</summary>
    [Fact]
    public void A_fallback_deletes_a_due_entry_that_has_outlived_its_copy()
    {
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, nodes: 4);
        world.Run(async () =>
        {
            await cluster.StartAll();
            var key = new BucketKey(BucketName.Default, Key.Of("k"));
            var list = cluster.Ring(0)!.PreferenceList(key, 3);
            var fallback = Enumerable.Range(0, cluster.Count).Single(node => !list.IsPrimary(cluster.Id(node)));
            var store = cluster.Node(fallback)!.Disk.Store;
            var entry = DataKeys.Due(list.Partition, new DueKey(Key: key, Second: 1));
            store.Write(new WriteBatch().Put(entry, [])).ThrowIfRefused();

            await world.Delay(TimeSpan.FromSeconds(30));

            Assert.False(store.Contains(entry));
        });
    }

    private static long Held(SimulatedCluster cluster) =>
        StoredObjects.Serving(cluster).SelectMany(StoredObjects.Records)
            .Count(record => DataKeys.TryReadState(record.Key, out _, out _));
}
