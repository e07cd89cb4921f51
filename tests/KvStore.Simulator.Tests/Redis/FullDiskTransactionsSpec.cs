using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

public sealed class FullDiskTransactionsSpec
{
    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_refused_transaction_across_partitions_names_the_disk(string bucket) => Run(async (world, cluster) =>
    {
        await cluster.Ask(bucket, "MSET a 1 b 1");
        for (var node = 0; node < 3; node++) cluster.Nodes.ReportFullDisk(node);
        await world.Delay(5 * Second);
        var client = await cluster.Connect(bucket: bucket);

        Assert.StartsWith("-TRYAGAIN The disk is full", $"{await client.Ask("MSET a 2 b 2")}", StringComparison.Ordinal);
        await client.Expect("MULTI", "+OK");
        await client.Expect("INCR a", "+QUEUED");
        await client.Expect("INCR b", "+QUEUED");
        Assert.StartsWith("-TRYAGAIN The disk is full", $"{await client.Ask("EXEC")}", StringComparison.Ordinal);
        await client.Expect("DEL a b", ":2");
    });
}
