using System.Globalization;
using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.Node;
using KvStore.Node.Counting;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Releases;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Current nodes finish the work that a release left when it was killed (tests/Releases). Stream records and the decisions of
/// transactions expire, so only a simulated clock can test them.
/// </summary>
public sealed class StoredClusterSpec
{
    private ulong _requests;

    [Theory]
    [InlineData("0.3.0")]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    public void Open_transactions_end_atomically_and_indexes_and_streams_match_their_tables(string release) =>
        Run(StoredCluster.Of(release), async node =>
        {
            var service = node.OpenTables(waitsForIndexes: true);
            var transfers = new TableRequests(service, "transfers");
            var things = new TableRequests(service);
            foreach (var (pair, ofKeys, ofItems) in StoredCluster.Of(release).Transfers)
            {
                var a = $"a:{pair}";
                var b = $"b:{pair}";
                AssertAtomic(ofKeys, await ReadPair(node, "transfers", pair));
                // This read fails if an item is still locked.
                AssertAtomic(ofItems, await transfers.Numbers(TableRequests.Key(a), TableRequests.Key(b)));
            }

            await things.Update(TableRequests.Key("anna"), "SET g = :v, l = :v", "':v':{'S':'upgraded'}");
            var items = await things.Scan();
            Assert.Equal(8, items.Count);
            foreach (var index in new[] { TableRequests.Local, TableRequests.Global })
                Assert.Equal(TableRequests.EntriesOf(index, items), TableRequests.Sorted(await things.Scan(index)));
            await AssertStreamRebuilds(things);
            await AssertStreamRebuilds(transfers);
        });

    [Theory]
    [InlineData("0.4.0", "ledger")]
    [InlineData("0.4.0, sloppy", "single")]
    [InlineData("0.5.0", "ledger")]
    public void Strong_and_sloppy_reservations_end_atomically(string release, string bucket) =>
        Run(StoredCluster.Of(release), async node =>
        {
            foreach (var (pair, acknowledged) in StoredCluster.Of(release).PairsIn(bucket))
                AssertAtomic(acknowledged, await ReadPair(node, bucket, pair));
        });

    [Fact]
    public void Strong_keys_items_and_an_idle_journal_are_counted_after_the_upgrade() => Run(StoredCluster.Third, async node =>
    {
        var stored = node.Disk.Rows;
        Assert.Equal((8, 2, 0), (stored.Events, stored.Snapshots, stored.Gaps));
        Assert.Equal(8 + 2 * StoredCluster.Third.Transfers.Count(), stored.Items);

        var journal = await Count("journal");
        var tables = await Count("kv.tables");
        var locks = await Count("locks");
        Assert.Equal(stored, journal.Rows.Plus(tables.Rows) with { Keys = journal.Sum.Keys + locks.Sum.Keys });

        Task<KeysCounted> Count(string bucket) => node.Coordinator.Ask<KeysCounted>(
            new CountKeys(BucketName.Create(bucket), IsEstimate: true) { WithRows = true }, Timeout.InfiniteTimeSpan);
    });

    [Fact]
    public void An_interrupted_migration_ends_with_the_latest_value_of_every_key() => Run(StoredCluster.Migrating, async node =>
    {
        for (var key = 1; key <= 500; key++) Assert.Equal($"value:{key}", await Get(node, "locks", $"key:{key}"));
        Assert.Equal("new", await Get(node, "locks", "replaced"));
        Assert.Equal("101", await Get(node, "locks", "counter"));
        Assert.Null(await Get(node, "locks", "deleted"));
        Assert.Null(await Get(node, "locks", "gone"));
    });

    /// <summary>A node was joining the cluster of 0.1.0, so its new logs then move.</summary>
    [Theory]
    [InlineData("0.1.0", "round-2-node-3")]
    [InlineData("0.2.0", "round-2-writer-3")]
    public void The_registers_of_an_earlier_release_are_migrated(string release, string value) =>
        Run(StoredCluster.Of(release), async node =>
        {
            Assert.False(node.Ring.IsChanging);
            Assert.Equal(value, await Get(node, "locks", "door"));
            Assert.Null(await Get(node, "locks", "gone:1"));
        });

    [Theory]
    [InlineData("0.3.0, joining")]
    [InlineData("0.5.0, joining")]
    public void A_join_that_was_killed_with_streams_on_their_way_ends_with_every_key(string release) =>
        Run(StoredCluster.Of(release), async node =>
        {
            Assert.False(node.Ring.IsChanging);
            Assert.Equal(StoredCluster.Of(release).Nodes, node.Ring.Members.Length);
            for (var key = 1; key <= 1000; key++)
                Assert.Equal(key % 10 == 0 ? null : $"value:{key}", await Get(node, "default", $"key:{key}"));
            for (var key = 1; key <= 500; key++) Assert.Equal($"value:{key}", await Get(node, "locks", $"key:{key}"));

            // A quorum read would hide a key that the new node lacks.
            var names = Enumerable.Range(1, 1000).Where(key => key % 10 != 0)
                .Select(key => new BucketKey(BucketName.Default, Key.Of($"key:{key}")))
                .Where(name => node.Ring.PreferenceList(name, node.Ring.Replicas).IsPrimary(node.Settings.Id)).ToList();
            Assert.NotEmpty(names);
            Assert.All(names, name => Assert.True(node.Disk.Store.Contains(DataKeys.State(node.Ring.PartitionOf(name), name))));
        });

    [Fact]
    public void A_join_that_was_killed_with_images_on_their_way_ends_with_every_key() => Run(StoredCluster.Moving, async node =>
    {
        Assert.False(node.Ring.IsChanging);
        Assert.Equal(StoredCluster.Moving.Nodes, node.Ring.Members.Length);
        var filler = string.Concat(Enumerable.Repeat("0123456789abcdef", 1024));
        for (var number = 1; number <= 640; number++)
        {
            var isChanged = number <= 160 && number % 10 is 1 or 2;
            var imported = $"{number}:{filler}";
            Assert.Equal(isChanged ? $"round:{number % 10}" : imported, await Get(node, "default", $"wide:{number}"));
            if (number <= 160) Assert.Equal(isChanged ? null : imported, await Get(node, "default", $"{{large}}:{number}"));
        }
        Assert.Equal("round-2-writer-3", await Get(node, "locks", "door"));
    });

    /// <summary>Runs a test at the last node, once recovery is due to have ended.</summary>
    private static void Run(StoredCluster stored, Func<KvNode, Task> test)
    {
        using var world = new World(SimulationOptions.Draw(1, "stored"));
        world.Run(async () =>
        {
            var nodes = await StoredNodes.Start(world, stored);
            await world.Delay(TimeSpan.FromSeconds(70));
            Assert.All(nodes, node => Assert.Equal(ClusterVersion.Highest, node.Ring.Level));
            await test(nodes[^1]);
        });
    }

    /// <summary>A pair's client had at most one transaction in flight.</summary>
    private static void AssertAtomic(long acknowledged, long[] pair)
    {
        Assert.Equal(pair[0], pair[1]);
        Assert.InRange(pair[0], acknowledged, acknowledged + 1);
    }

    private static async Task AssertStreamRebuilds(TableRequests table)
    {
        var stream = TableStreamId.Of((await table.Find())!);
        var mirror = new StreamMirror(stream);
        foreach (var (shard, _) in stream.Shards.Index())
        {
            for (var hasMore = true; hasMore;)
                hasMore = mirror.Apply(shard, await mirror.Read(table.Service, shard, limit: 1000));
        }
        Assert.Empty(mirror.Violations);
        Assert.Equal(TableRequests.Sorted(await table.Scan()), TableRequests.Sorted(mirror.Items));
    }

    private async Task<long[]> ReadPair(KvNode node, string bucket, int pair)
    {
        string?[] values = [await Get(node, bucket, $"a:{pair}"), await Get(node, bucket, $"b:{pair}")];
        return Array.ConvertAll(values, value => long.Parse(value!, CultureInfo.InvariantCulture));
    }

    private async Task<string?> Get(KvNode node, string bucket, string key)
    {
        var request = new ClientProtocol.RunCommand(
            new RequestId(9, ++_requests), new BucketKey(BucketName.Create(bucket), Key.Of(key)),
            InvocationCodec.Encode(new Invocation("GET", [Encoding.UTF8.GetBytes(key)])), TimeSpan.FromSeconds(5));
        var done = await node.Coordinator.Ask<ClientProtocol.CommandDone>(request, Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, done.Result);
        Assert.True(ReplyCodec.TryRead(done.Answer, out var reply));
        return reply is Reply.Nothing ? null : Encoding.UTF8.GetString(Assert.IsType<Reply.Bytes>(reply).Value.Span);
    }
}
