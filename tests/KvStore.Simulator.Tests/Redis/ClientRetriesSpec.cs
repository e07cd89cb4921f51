using KvStore.Core.Calls;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Clients that retry by themselves, with the rules in docs/reference/redis-differences.md.</summary>
public sealed class ClientRetriesSpec
{
    /// <summary>Each library's name, and whether it sends a whole pipeline again after these replies.</summary>
    private static readonly (string Name, Func<string[], bool> RepeatsAll)[] Libraries =
    [
        ("go-redis(,go1.24)",
            codes => codes[0] is "TRYAGAIN" or "LOADING" or "CLUSTERDOWN" or "READONLY" or "MASTERDOWN" or "NOREPLICAS"),
        ("redis-py", codes => codes.Any(code => code is "LOADING" or "CLUSTERDOWN" or "MASTERDOWN")),
        ("ioredis(bullmq)", codes => codes.All(code => code is "MOVED" or "TRYAGAIN" or "CLUSTERDOWN")),
        ("node-redis", _ => false), ("jedis", _ => false), ("Lettuce", _ => false), ("SE.Redis", _ => false),
    ];

    [Fact]
    public void No_library_repeats_an_applied_write_and_TRYAGAIN_remains_where_it_is_harmless() =>
        WithLostKey(async (cluster, lost, counter) =>
        {
            var count = 0;
            foreach (var (library, repeatsAll) in Libraries)
            {
                var client = await cluster.Connect(0, RedisCluster.Strong);
                await client.Expect($"CLIENT SETINFO LIB-NAME {library}", "+OK");
                (string, double)[] splits =
                    [($"GET {lost}", 0), ($"GET {lost}", 0.04), ($"SET {lost} {new string('x', 1400)}", 10)];
                foreach (var (failing, gap) in splits)
                {
                    client.Send(failing);
                    if (gap > 0) await cluster.World.Delay(gap * Second);
                    client.Send($"INCR {counter}");
                    var codes = Array.ConvertAll(await client.Receive(2), CodeOf);
                    Assert.False(repeatsAll(codes), library);
                    Assert.Equal([repeatsAll(["TRYAGAIN", "1"]) ? "BUSY" : "TRYAGAIN", $"{++count}"], codes);
                }
                Assert.Equal("TRYAGAIN", CodeOf(await client.Ask($"INCR {lost}")));
                client.Send($"INCR {counter}", $"GET {lost}", "PING");
                Assert.Equal([$"{++count}", "TRYAGAIN", "PONG"], (await client.Receive(3)).Select(CodeOf));
            }
        });

    [Fact]
    [Trait("Run", "Release")]
    public void A_write_of_several_keys_changes_none_if_one_is_unavailable() => WithLostKey(async (cluster, lost, kept) =>
    {
        var client = await cluster.Connect(0, RedisCluster.Strong);
        Assert.Equal("TRYAGAIN", CodeOf(await client.Ask($"MSET {lost} 1 {kept} 1")));
        Assert.Equal("TRYAGAIN", CodeOf(await client.Ask($"DEL {lost} {kept}")));
        await client.Expect($"GET {kept}", "$0");
    });

    [Fact]
    public void The_retry_of_an_AWS_SDK_is_recognized_by_another_node_and_another_leader() => Run(async (world, cluster) =>
    {
        var session = new TableSession(world, cluster.Nodes);
        await session.Until(table => table.Create());
        await IncrementAll();
        cluster.Nodes.Crash(0, CrashKind.Reset);
        await IncrementAll();

        Task IncrementAll() => Task.WhenAll(Enumerable.Range(0, 12).Select(async key =>
        {
            var result = await session.Until(
                table => table.Invoked($"{key}").Update(TableRequests.Key($"{key}"), "ADD n :one", "':one':{'N':'1'}"));
            Assert.Equal(1, TableRequests.Number(result.Attributes));
        }));
    });

    private static string CodeOf(RedisReply reply) => reply.Text.Split(' ')[0];

    /// <summary>Kills two of four nodes, and runs a script on a strong key without a majority and one with a majority.</summary>
    private static void WithLostKey(Func<RedisCluster, string, string, Task> script)
    {
        using var world = new World(new SimulationOptions { MaxSteps = 1_000_000 });
        var cluster = new RedisCluster(world, nodes: 4);
        world.Run(async () =>
        {
            await cluster.Start();
            var client = await cluster.Connect(0, RedisCluster.Strong);
            for (var key = 0; key < 12; key++) await client.Expect($"SET key{key} 0", "+OK");
            cluster.Nodes.Crash(2, CrashKind.Reset);
            cluster.Nodes.Crash(3, CrashKind.Reset);
            await world.Delay(25 * Second);
            client.Send(Enumerable.Range(0, 12).Select(key => $"GET key{key}"));
            var kinds = (await client.Receive(12)).Select(reply => reply.Kind).ToList();
            await script(cluster, $"key{kinds.IndexOf('-')}", $"key{kinds.IndexOf('$')}");
        });
    }
}
