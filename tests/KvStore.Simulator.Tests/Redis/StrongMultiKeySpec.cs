using KvStore.Core.Calls;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>In a strong bucket, the commands on several keys are atomic across partitions.</summary>
public sealed class StrongMultiKeySpec
{
    private const string Keys = "a b c d";

    [Fact]
    public void Concurrent_commands_see_all_keys_of_a_write_or_none_and_all_succeed() => Run(async (world, cluster) =>
    {
        var writers = Task.WhenAll(Enumerable.Range(0, 3).Select(Write));
        var readers = Task.WhenAll(Enumerable.Range(0, 12).Select(Read));

        await Task.WhenAll(writers, readers);

        async Task Write(int node)
        {
            var client = await cluster.Connect(node, RedisCluster.Strong);
            for (var round = 0; round < 4; round++)
            {
                var value = $"{node}.{round}";
                await client.Expect($"MSET a {value} b {value} c {value} d {value}", "+OK");
                if (round % 2 == 1) AssertAllOrNone(await client.Ask($"{(node == 0 ? "UNLINK" : "DEL")} {Keys}"));
            }
        }

        async Task Read(int reader)
        {
            var client = await cluster.Connect(reader % 3, RedisCluster.Strong);
            while (!writers.IsCompleted)
            {
                var reading = client.Ask($"MGET {Keys}");
                Assert.InRange(await world.Time(reading), TimeSpan.Zero, Second);
                var values = await reading;
                Assert.Equal(RequestResult.Done, values.Result);
                Assert.Single(values.Items!.Distinct());
                AssertAllOrNone(await client.Ask($"{(reader == 0 ? "TOUCH" : "EXISTS")} {Keys}"));
            }
        }
    });

    [Fact]
    [Trait("Run", "Release")]
    public void Beyond_the_limits_of_a_transaction_they_work_key_by_key() => Run(async (_, cluster) =>
    {
        var client = await cluster.Connect(bucket: RedisCluster.Strong);
        string[] keys = ["apart", .. Enumerable.Range(0, BatchLimits.MaxKeys + 1).Select(key => $"{{t}}{key}")];
        var names = string.Join(' ', keys);

        await client.Expect($"MSET {string.Join(' ', keys.Select(key => $"{key} {key}"))}", "+OK");

        Assert.Equal(keys, (await client.Ask($"MGET {names}")).Texts);
        await client.Expect($"EXISTS {names}", $":{keys.Length}");
        await client.Expect($"DEL {names}", $":{keys.Length}");
    });

    private static void AssertAllOrNone(RedisReply count) => Assert.True($"{count}" is ":0" or ":4", $"{count}");
}
