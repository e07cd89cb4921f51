using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

public sealed class LargeWritesSpec
{
    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Large_writes_take_effect_once_and_no_node_keeps_them_in_memory(string bucket) => Run(async (world, cluster) =>
    {
        var clients = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => cluster.Connect(0, bucket)));
        await Task.WhenAll(clients.Select((client, i) => client.Expect($"SETRANGE {{a}}{i} 1100000 x", ":1100001")));
        await Task.WhenAll(clients.Select((client, i) => client.Expect($"APPEND {{a}}{i} x", ":1100002")));

        await world.Delay(Second / 2);
        Assert.All(
            Enumerable.Range(0, 3).Select(i => cluster.Nodes.Node(i)!.RequestMemory),
            memory => Assert.Equal((0L, 0L), (memory.Held, memory.LogBacklog)));
    });
}
