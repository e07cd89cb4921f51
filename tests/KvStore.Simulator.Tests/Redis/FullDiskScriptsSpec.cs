using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>A leader admits a script before it knows what the script does, so full disks refuse even one that deletes.</summary>
public sealed class FullDiskScriptsSpec
{
    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_refused_script_names_a_way_to_delete_that_works(string bucket) => Run(async (world, cluster) =>
    {
        await cluster.Ask(bucket, "MSET a 1 b 1");
        await cluster.Ask(bucket, "HSET h f 1 g 1");
        for (var node = 0; node < 3; node++) cluster.Nodes.ReportFullDisk(node);
        await world.Delay(5 * Second);
        var client = await cluster.Connect(bucket: bucket);
        string[] scripts =
        [
            "redis.call('DEL',KEYS[1]) 1 a", "redis.call('DEL','a') 0", "redis.call('DEL','a','b') 0",
            "redis.call('HDEL',KEYS[1],'f')redis.call('DEL',KEYS[2]) 2 h b",
        ];

        foreach (var script in scripts)
            Assert.Matches("^-TRYAGAIN .*disk.*DEL or HDEL outside a script", $"{await client.Ask($"EVAL {script}")}");

        await client.Expect("EVAL_RO return(redis.call('EXISTS',KEYS[1])) 1 a", ":1");
        await client.Expect("DEL a b", ":2");
        await client.Expect("HDEL h f", ":1");
    });
}
