using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Atomicity;

/// <summary>Listings and counts wait for the transactions that may have committed before they began, and for no others.</summary>
public sealed class ListingsAfterCommitSpec
{
    private static readonly TimeSpan Sync = Second / 10;

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void They_reflect_a_transaction_whose_node_has_failed_between_its_decision_and_its_finish(string bucket) =>
        Run(async (world, cluster) =>
        {
            // This also elects the leaders, so that the decision takes one sync.
            var earlier = await Prepare(cluster, bucket, "DEL a", "DEL b", "SET old 1");
            Assert.NotNull((await earlier.Commit([], [])).Replies);
            SetSyncDelay(cluster, Sync);
            var transaction = await Prepare(cluster, bucket, "SET a 1", "SET b 1", "DEL old");
            await world.Delay(2 * Sync);
            _ = transaction.Commit([], []);
            await world.Delay(Sync / 2);
            cluster.Nodes.Crash(0, CrashKind.Reset);
            SetSyncDelay(cluster, TimeSpan.Zero);

            var replies = await Task.WhenAll(
                AskUntilDone(cluster, bucket, "EXISTS a b"), AskUntilDone(cluster, bucket, "KEYS *"),
                AskUntilDone(cluster, bucket, "DBSIZE"));

            Assert.Equal(":2", $"{replies[0]}");
            Assert.Equal(["a", "b"], replies[1].Texts.Order(StringComparer.Ordinal));
            Assert.Equal(":2", $"{replies[2]}");
        });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void They_do_not_wait_for_a_transaction_that_is_prepared_while_they_wait(string bucket) =>
        Run(async (world, cluster) =>
        {
            await cluster.Ask(bucket, "DBSIZE");
            var first = await Prepare(cluster, bucket, "SET {tag}first 1");
            var keys = cluster.Ask(bucket, "KEYS *");
            var size = cluster.Ask(bucket, "DBSIZE");
            await world.Delay(Second / 2);
            var second = await Prepare(cluster, bucket, "SET {tag}second 1");

            Assert.NotNull((await first.Commit([], [])).Replies);

            Assert.InRange(await world.Time(size), TimeSpan.Zero, Second / 20);
            Assert.Equal(":1", $"{await size}");
            Assert.Equal(["{tag}first"], (await keys).Texts);
            Assert.NotNull((await second.Commit([], [])).Replies);
        });

    /// <summary>A script reserves its keys in this way before it lists, and would wait for itself.</summary>
    [Theory]
    [InlineData(RedisCluster.Default, RedisCluster.Strong)]
    [InlineData(RedisCluster.Strong, RedisCluster.Default)]
    public void They_do_not_wait_for_a_transaction_that_changes_no_key_of_their_bucket(string bucket, string other) =>
        Run(async (world, cluster) =>
        {
            await cluster.Ask(bucket, "SET a 1");
            await cluster.Ask(bucket, "DBSIZE");
            var reading = await Prepare(cluster, bucket, "EXISTS a", "EXISTS b");
            await Prepare(cluster, other, "SET a 1");

            var replies = Task.WhenAll(cluster.Ask(bucket, "KEYS *"), cluster.Ask(bucket, "DBSIZE"));

            Assert.InRange(await world.Time(replies), TimeSpan.Zero, Second / 2);
            Assert.NotNull((await reading.Commit([], [])).Replies);
        });

    [Fact]
    public void A_consistent_query_waits_for_an_intent_only_until_it_is_applied() => Run(async (world, cluster) =>
    {
        var table = new TableRequests(cluster.Nodes.Node(0)!.OpenTables(false));
        await table.Create();
        await AddToBoth();
        SetSyncDelay(cluster, Sync);
        await AddToBoth();
        await world.Delay(Second);
        var transaction = AddToBoth();
        await world.Delay(1.5 * Sync);

        var query = table.ReadAll(table.QueryOf("y") with { IsConsistent = true });
        await transaction;

        Assert.InRange(await world.Time(query), TimeSpan.Zero, Sync / 5);
        Assert.Equal(3, TableRequests.Number(Assert.Single(await query)));

        Task AddToBoth() => table.Transact(null, table.Add(TableRequests.Key("x"), 1), table.Add(TableRequests.Key("y"), 1));
    });

    /// <summary>Prepares a transaction that node 0 coordinates. Each command has its key in another partition.</summary>
    private static async Task<OpenTransaction> Prepare(RedisCluster cluster, string bucket, params string[] commands)
    {
        var transaction = new OpenTransaction(cluster.Nodes.Listener(0)!.Spaces.Gateway);
        var parts = commands.Select(command => command.Split(' ')).Select(words => new TransactionPart(
            new BucketKey(BucketName.Create(bucket), CrossPartitionSession.KeyOf(words[1]).Key),
            InvocationCodec.Encode(Transaction.Of([], [CommandSession.InvocationOf(words)]))));
        var prepared = await transaction.Hold(parts.OrderBy(part => cluster.Nodes.Ring(0)!.PartitionOf(part.Key)));
        Assert.NotNull(prepared.Replies);
        return transaction;
    }

    private static async Task<RedisReply> AskUntilDone(RedisCluster cluster, string bucket, string command)
    {
        var client = await cluster.Connect(1, bucket);
        for (; ; await cluster.Think(100))
        {
            var reply = await client.Ask(command);
            if (reply.Result == RequestResult.Done) return reply;
            Assert.StartsWith("TRYAGAIN", reply.Text, StringComparison.Ordinal);
        }
    }

    private static void SetSyncDelay(RedisCluster cluster, TimeSpan delay)
    {
        for (var node = 0; node < cluster.Nodes.Count; node++) cluster.Nodes.Machine(node).SyncDelay = delay;
    }
}
