using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Listing;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Transfer.Keys;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>The pages of states from which kv export takes its keys.</summary>
public sealed class StoredPagesSpec : IDisposable
{
    private const int PageKeys = 7;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly World _world = new(new SimulationOptions { MaxSteps = 5_000_000 });
    private SimulatedCluster _cluster = null!;
    private ulong _requests;

    private PartitionId Partition => _cluster.Ring(0)!.PartitionOf(KeyOf(0));

    [Fact]
    public void A_key_on_which_the_primaries_differ_is_left_to_a_read() => Run(async () =>
    {
        await Write(0, 20);
        foreach (var node in (int[])[1, 2])
        {
            await StoreOn(node, key: 5);
            await StoreOn(node, key: 100);
        }
        await StoreOn(node: 0, key: 101);

        var keys = await ReadPartition();

        Assert.Equal(Names([.. Enumerable.Range(0, 20), 100, 101]), keys.Select(stored => stored.Key));
        Assert.Equal(Names([5, 100, 101]), keys.Where(stored => stored.State.IsEmpty).Select(stored => stored.Key));
        Assert.All(keys.Where(one => !one.State.IsEmpty), one => Assert.Equal(Stored(one.Key), one.State.ToArray()));
    });

    [Fact]
    public void A_page_is_bounded_in_bytes_even_if_no_key_matches() => Run(async () =>
    {
        await Write(0, 4, valueBytes: StoredListing.PageBytes / 2);
        await Write(4, 5, valueBytes: StoredListing.MaxStateBytes);

        Assert.Equal(2, (await Page(Partition, new StoredRange(default))).Stored!.Keys.Length);
        var unmatched = (await Page(Partition, new StoredRange(default) { Pattern = Key.Of("other*") })).Stored!;
        Assert.Empty(unmatched.Keys);
        Assert.Equal(KeyOf(1).Key, unmatched.Through);
        Assert.Equal([false, false, false, false, true], (await ReadPartition()).Select(stored => stored.State.IsEmpty));
    });

    [Fact]
    public void A_reserved_key_is_left_to_a_read_even_if_it_is_not_stored_yet() => Run(async () =>
    {
        await Write(1, 4);
        var request = new ReplicaProtocol.ListReplica(_cluster.Ring(0)!.Epoch, Partition, BucketName.Default, default, 2, Budget)
        {
            Stored = new StoredRange(default),
        };

        var listed = await _cluster.System(0).ActorSelection("/user/kv/storage").Ask<ReplicaProtocol.ReplicaListed>(
            asker => new StoredListing(asker, _cluster.Id(0), request, [.. Names([0, 2, 3])], asker),
            Timeout.InfiniteTimeSpan, CancellationToken.None);

        var keys = listed.Page.Stored!.Keys;
        Assert.Equal(Names([0, 1, 2]), keys.Select(stored => stored.Key));
        Assert.Equal([true, false, true], keys.Select(stored => stored.Hash == 0));
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_silent_primary_is_replaced_but_fewer_than_R_give_no_page(int silent) => Run(async () =>
    {
        await Write(0, 20);

        _cluster.Isolate(silent);

        Assert.Equal(20, (await ReadPartition()).Count(stored => !stored.State.IsEmpty));
        _cluster.Crash(3 - silent, CrashKind.Reset);
        Assert.NotEqual(GetResult.Done, (await Page(Partition, new StoredRange(default))).Result);
    });

    [Fact]
    public void A_scan_has_each_key_once_while_a_node_joins_and_after_it_is_resumed() => Run(async () =>
    {
        const int keys = 200;
        await Write(0, keys, tags: 10);
        _cluster.Add();
        var epochs = new HashSet<RingEpoch>();
        var found = new List<Key>();

        // Each scan is abandoned in the middle of its first page with keys.
        string? cursor = null;
        do
        {
            var scan = new PagedScan(_cluster.Ring(0)!.PartitionCount, PageWithRetries);
            var pages = scan.Pages(cursor).GetAsyncEnumerator();
            cursor = null;
            while (cursor is null && await pages.MoveNextAsync())
            {
                found.AddRange(pages.Current.Keys.Take(3).Select(stored => stored.Key));
                if (pages.Current.Keys.Length > 3) cursor = scan.CursorAfter(found[^1]);
            }
            epochs.Add(_cluster.Ring(0)!.Epoch);
            if (_cluster.Ring(0)!.Members.Length == 3) await _cluster.CommitStaged(0, ring => ring.Members.Length == 4);
            await _world.Delay(TimeSpan.FromMilliseconds(200));
        }
        while (cursor is not null);

        Assert.True(epochs.Count > 1, "the ring has changed during the scan");
        Assert.Equal(Enumerable.Range(0, keys).Select(key => KeyOf(key, tags: 10).Key).Order(), found.Order());
    });

    public void Dispose() => _world.Dispose();

    private static BucketKey KeyOf(int number, int tags = 1) => new(BucketName.Default, Key.Of($"{{{number % tags}}}{number}"));

    private static IEnumerable<Key> Names(int[] numbers) => numbers.Select(number => KeyOf(number).Key).Order();

    private byte[]? Stored(Key key) =>
        _cluster.Node(0)!.Disk.Store.Get(DataKeys.State(Partition, new BucketKey(BucketName.Default, key)));

    private void Run(Func<Task> test)
    {
        _cluster = new SimulatedCluster(_world, nodes: 3);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await test();
        });
    }

    private async Task Write(int from, int to, int valueBytes = 10, int tags = 1)
    {
        for (var key = from; key < to; key++)
        {
            var put = new ClientProtocol.Put(new RequestId(9, ++_requests), KeyOf(key, tags), new byte[valueBytes], Budget);
            Assert.Equal(RequestResult.Done, (await Ask<ClientProtocol.PutDone>(put)).Result);
        }
        await _world.Delay(TimeSpan.FromSeconds(1));
    }

    private async Task StoreOn(int node, int key)
    {
        var dot = new Dot(Incarnation.Of(new NodeId(9, 9), 1, 1), (ulong)key + 1);
        var state = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(dot, new byte[1]));
        var request = new ReplicaProtocol.StoreReplica(_cluster.Ring(0)!.Epoch, Partition, KeyOf(key), state, null, Budget);
        await _cluster.Replicas(node).Ask<ReplicaProtocol.ReplicaStored>(request, Timeout.InfiniteTimeSpan);
    }

    private async Task<List<StoredKey>> ReadPartition()
    {
        var keys = new List<StoredKey>();
        Key after = default;
        do
        {
            var outcome = await Page(Partition, new StoredRange(after));
            Assert.Equal(GetResult.Done, outcome.Result);
            keys.AddRange(outcome.Stored!.Keys);
            after = outcome.Stored.Through;
        }
        while (!after.IsNone);
        return keys;
    }

    private async Task<StoredPage> PageWithRetries(PartitionId partition, Key after)
    {
        while (true)
        {
            if ((await Page(partition, new StoredRange(after))).Stored is { } page) return page;
            await _world.Delay(TimeSpan.FromMilliseconds(200));
        }
    }

    private async Task<ListOutcome> Page(PartitionId partition, StoredRange range)
    {
        var from = ScanPosition.Of(partition, _cluster.Ring(0)!.PartitionCount);
        var list = new ClientProtocol.ListKeys(new RequestId(9, ++_requests), BucketName.Default, from, PageKeys, Budget);
        return (await Ask<ClientProtocol.KeysListed>(list with { Stored = range })).Outcome;
    }

    private Task<T> Ask<T>(object request) => _cluster.Coordinator(0)!.Ask<T>(request, Timeout.InfiniteTimeSpan);
}
