using KvStore.Core.Transactions;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Atomicity;

/// <summary>A client is answered after the decision, and loses nothing if the parts are finished later.</summary>
public sealed class CommitCostSpec
{
    private static readonly TimeSpan Sync = Second / 50;

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_transaction_waits_for_two_syncs_and_the_next_read_sees_it(string bucket) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0, bucket);
        await client.Expect("MSET a 1 b 1", "+OK");
        await world.Delay(Second / 10);
        SlowDownSyncs(cluster);

        var took = await world.Time(client.Expect("MSET a 2 b 2", "+OK"));

        Assert.InRange(took, 2 * Sync, 2.9 * Sync);
        var reader = await cluster.Connect(1, bucket);
        await reader.Expect("GET b", "$2");
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_power_failure_right_after_the_reply_loses_no_part(string bucket) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0, bucket);
        await client.Expect("MSET a 1 b 1", "+OK");
        await world.Delay(Second / 10);
        SlowDownSyncs(cluster);

        await client.Expect("MSET a 2 b 2", "+OK");
        for (var node = 0; node < 3; node++) cluster.Nodes.Crash(node, CrashKind.Silent);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => cluster.Nodes.Start(node)));
        await world.Delay(10 * Second);

        Assert.Equal(["2", "2"], (await cluster.Ask(bucket, "MGET a b")).Texts);
        Assert.Empty(ReservationsLeft.In(cluster.Nodes));
    });

    [Fact]
    public void Transactions_that_keep_reserving_a_key_do_not_starve_its_plain_writes() => Run(async (world, cluster) =>
    {
        var writer = await cluster.Connect(1);
        await writer.Expect("MSET a 0 b 0", "+OK");
        await world.Delay(Second / 10);
        SlowDownSyncs(cluster);
        var writes = WriteInTurns();

        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => cluster.Repeat(writes, RedisCluster.Default, Reserve, node)));
        await writes;

        static Task Reserve(RedisConnection connection) => connection.Expect("MSET a 1 b 1", "+OK");

        async Task WriteInTurns()
        {
            for (var i = 0; i < 10; i++)
            {
                // Each of the three transactions ahead of it may hold the key for four syncs.
                Assert.InRange(await world.Time(writer.Expect("SET a 2", "+OK")), TimeSpan.Zero, 16 * Sync);
                await world.Delay(Sync);
            }
        }
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_tracking_client_gets_its_invalidation_before_any_later_reply(string bucket) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0, bucket);
        await client.Ask("HELLO 3");
        await client.Expect("CLIENT TRACKING ON", "+OK");
        SlowDownSyncs(cluster);
        for (var key = 0; key < 6; key++)
        {
            await client.Ask($"GET key{key}");
            await world.Delay(Second / 10);

            client.Send($"MSET key{key} 1 other 1");
            var first = await client.Next();
            client.Send("PING");
            string[] messages = [first, await client.Next(), await client.Next()];

            Assert.Equal("+PONG", messages[^1]);
        }
    });

    /// <summary>The messages of different nodes are not ordered, so one node leads all keys.</summary>
    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_script_publishes_before_the_other_commands_of_its_MULTI(string bucket) => Run(nodes: 1, async (_, cluster) =>
    {
        var subscriber = await cluster.Connect(0);
        var client = await cluster.Connect(0, bucket);
        await subscriber.Ask("SUBSCRIBE news");
        for (var key = 0; key < 6; key++)
        {
            client.Send(
                "MULTI", $"EVAL return{{redis.call('SET',KEYS[1],1),redis.call('PUBLISH','news','script')}} 1 key{key}",
                "SET other 1", "PUBLISH news plain", "EXEC");
            await client.Receive(5);

            Assert.Equal(["script", "plain"], (await subscriber.Receive(2)).Select(message => message.Texts[^1]));
        }
    });

    /// <summary>The first wait ends in the leader's queue. The second outlasts it, and continues at the replica.</summary>
    [Theory]
    [InlineData(150)]
    [InlineData(1500)]
    public void A_write_that_waits_for_a_reservation_keeps_its_time_to_live(int milliseconds) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(1);
        await client.Expect("SET a 0", "+OK");
        var transaction = new OpenTransaction(cluster.Nodes.Listener(0)!.Spaces.Gateway);
        var commands = InvocationCodec.Encode(Transaction.Of([], [CommandSession.InvocationOf(["INCR", "a"])]));
        Assert.NotNull((await transaction.Hold([new TransactionPart(CrossPartitionSession.KeyOf("a"), commands)])).Replies);
        var written = client.Expect("SET a later PX 100", "+OK");
        await world.Delay(TimeSpan.FromMilliseconds(milliseconds));

        Assert.NotNull((await transaction.Commit([], [])).Replies);
        await written;

        await client.Expect("GET a", "$later");
        await world.Delay(Second / 10);
        await client.Expect("EXISTS a", ":0");
    });

    private static void SlowDownSyncs(RedisCluster cluster)
    {
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = Sync;
    }
}
