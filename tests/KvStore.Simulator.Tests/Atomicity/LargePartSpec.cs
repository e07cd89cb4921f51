using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Atomicity;

/// <summary>A part with many keys stays reserved for longer than others, but only while its coordinator runs.</summary>
public sealed class LargePartSpec
{
    private const int Coordinator = 0;

    [Theory]
    [InlineData(RedisCluster.Default, false)]
    [InlineData(RedisCluster.Strong, true)]
    public void It_is_released_soon_after_its_coordinator_has_crashed(string bucket, bool restarts) =>
        Run(async (world, cluster) =>
        {
            await Reserve(cluster, bucket);

            cluster.Nodes.Crash(Coordinator, CrashKind.Reset);
            if (restarts) await cluster.Nodes.Start(Coordinator);
            await world.Delay(5 * Second);

            Assert.Empty(ReservationsLeft.In(cluster.Nodes));
        });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void It_waits_for_a_coordinator_that_runs(string bucket) => Run(async (world, cluster) =>
    {
        var transaction = await Reserve(cluster, bucket);

        await world.Delay(6 * Second);

        Assert.NotNull((await transaction.Commit([], [])).Replies);
    });

    private static async Task<OpenTransaction> Reserve(RedisCluster cluster, string bucket)
    {
        var writes = Enumerable.Range(0, 300).Select(key => CommandSession.InvocationOf(["SET", $"{{t}}{key}", "v"]));
        var first = new BucketKey(BucketName.Create(bucket), Key.Of("{t}0"));
        var part = new TransactionPart(first, InvocationCodec.Encode(Transaction.Of([], writes)));
        var transaction = new OpenTransaction(cluster.Nodes.Listener(Coordinator)!.Spaces.Gateway);
        Assert.NotNull((await transaction.Hold([part])).Replies);
        return transaction;
    }
}
