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

    private static void SlowDownSyncs(RedisCluster cluster)
    {
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = Sync;
    }
}
