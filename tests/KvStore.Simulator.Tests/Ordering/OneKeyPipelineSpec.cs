using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tests.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Ordering;

/// <summary>A connection's pipelined commands on one key share requests, with the results that they have one by one.</summary>
public sealed class OneKeyPipelineSpec
{
    private const int Commands = 500;

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Increments_do_not_wait_for_each_other(string bucket) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(bucket: bucket);
        await client.Expect("SET n 0", "+OK");
        var one = await world.Time(client.Expect("INCRBY n 0", ":0"));

        client.Send(Enumerable.Repeat("INCR n", Commands));

        var replies = client.Receive(Commands);
        Assert.InRange(await world.Time(replies), TimeSpan.Zero, Commands * one / 20);
        Assert.Equal(Enumerable.Range(1, Commands).Select(number => $":{number}"), Texts(await replies));
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Any_commands_get_the_replies_that_they_get_one_by_one(string bucket) => Run(async (world, cluster) =>
    {
        var large = new string('x', 3000);
        string[] kinds =
        [
            "SET {0} 5", $"SET {{0}} {large}", "SET {0} 7 NX", "SET {0} 1 EX soon", "GET {0}", "GETDEL {0}", "INCR {0}",
            "APPEND {0} 0", "STRLEN {0}", "TYPE {0}", "RPUSH {0} a b", $"LPUSH {{0}} {large}", "LPOP {0}", "LRANGE {0} 0 -1",
            "HSET {0} f 1", "HINCRBY {0} f 2", "HGETALL {0}", "EXPIRE {0} 1000", "PERSIST {0}", "PEXPIRE {0} 0", "DEL {0}",
        ];
        var commands = Enumerable.Range(0, Commands).Select(_ => kinds[world.Random.Next(kinds.Length)]).ToList();
        var client = await cluster.Connect(bucket: bucket);
        List<RedisReply> expected = [];
        foreach (var command in On("alone", commands)) expected.Add(await client.Ask(command));

        client.Send(On("pipelined", commands));

        Assert.Equal(Texts(expected), Texts(await client.Receive(Commands)));
    });

    [Fact]
    public void Each_change_of_a_strong_key_has_its_own_version() => Run(async (_, cluster) =>
    {
        var client = await cluster.Connect(bucket: RedisCluster.Strong);
        for (var i = 0; i < 10; i++) await client.Ask("INCR alone");

        client.Send(Enumerable.Repeat("INCR pipelined", 10));

        await client.Receive(10);
        Assert.Equal($"{await client.Ask("KV.GET alone")}", $"{await client.Ask("KV.GET pipelined")}");
    });

    [Fact]
    public void A_command_sees_the_default_time_to_live_that_the_one_before_has_applied() => Run(async (_, cluster) =>
    {
        var cache = new BucketChange.Create(BucketName.Create("cache"), BucketPolicy.Siblings, Quorum.OfMajorities(3));
        await cluster.Create(cache with { DefaultTtl = 100 * Second });
        var client = await cluster.Connect(bucket: "cache");

        client.Send("GET k", "SET k 1", "TTL k");

        Assert.Equal(":100", $"{(await client.Receive(3))[^1]}");
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_failover_neither_reorders_nor_repeats_nor_loses_a_pop(string bucket) => Run(async (world, cluster) =>
    {
        var ring = cluster.Nodes.Ring(0)!;
        var partition = ring.PartitionOf(new BucketKey(BucketName.Create(bucket), Key.Create("jobs"u8.ToArray())));
        var firstPrimary = ring.PreferenceList(partition, 3).Primaries[0];
        var leader = Enumerable.Range(0, 3).Single(node => cluster.Nodes.Id(node) == firstPrimary);
        var client = await cluster.Connect((leader + 1) % 3, bucket);
        var jobs = Enumerable.Range(0, Commands).Select(number => $"{number:D100}").ToList();
        client.Send(jobs.Select(job => $"RPUSH jobs {job}"));
        await client.Receive(Commands);
        await world.Delay(5 * Second);

        client.Send(Enumerable.Repeat("LPOP jobs", Commands));
        var before = await client.Receive(Commands / 10);
        await world.Delay(world.Random.Between(TimeSpan.Zero, Second / 500));
        cluster.Nodes.Crash(leader, CrashKind.Reset);

        RedisReply[] popped = [.. before, .. await client.Receive(Commands - before.Length)];
        Assert.Equal(jobs, popped.Select(reply => reply.Text));
    });

    [Fact]
    public void On_a_full_disk_only_the_commands_that_need_space_are_refused() => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect();
        await client.Expect("RPUSH list a b", ":2");
        for (var node = 0; node < 3; node++) cluster.Nodes.ReportFullDisk(node);
        await world.Delay(5 * Second);

        client.Send("LLEN list", "LPOP list", "RPUSH list c", "LLEN list");

        var replies = Texts(await client.Receive(4));
        Assert.Equal([":2", "$a", "-TRYAGAIN", ":1"], replies.Select(reply => reply.Split(' ')[0]));
    });

    private static IEnumerable<string> On(string key, List<string> commands) =>
        commands.Select(command => command.Replace("{0}", key, StringComparison.Ordinal));

    private static List<string> Texts(IEnumerable<RedisReply> replies) => [.. replies.Select(reply => $"{reply}")];
}
