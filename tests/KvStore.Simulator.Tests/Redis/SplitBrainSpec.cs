using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Listeners.Keys;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Commands whose results do not merge take effect only where a majority of the key's primaries is.</summary>
public sealed class SplitBrainSpec
{
    private const string Refusal = "-TRYAGAIN This request needs a majority of the key's primaries";

    private static readonly string[] Contested = ["SET {t}lock # NX", "LPOP {t}jobs", "HINCRBY {t}hash f 1", "APPEND {t}text #"];

    /// <summary>Without a delay, the former leader still has its term, and does not know that it is cut off.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(15)]
    public void Only_the_majority_takes_a_lock_pops_a_job_and_increments_a_field(int delay) => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            await sides.Minority.Expect("RPUSH {t}jobs one two", ":2");
            await sides.Split(delay * Second);

            var ofMinority = await Contest(sides.Minority, "minority");
            var ofMajority = await Contest(sides.Majority, "majority");
            await sides.Heal();

            Assert.All(ofMinority, reply => Assert.NotEqual(RequestResult.Done, reply.Result));
            Assert.Equal(["+OK", "$one", ":1", ":8"], ofMajority.Select(reply => $"{reply}"));
            await sides.Minority.Expect("MGET {t}lock {t}text", "*[$majority $majority]");
            await sides.Minority.Expect("LRANGE {t}jobs 0 -1", "*[$two]");
            await sides.Minority.Expect("HGET {t}hash f", "$1");
        });

    [Fact]
    public void The_minority_refuses_them_in_every_form_and_changes_nothing() => Run(nodes: 5, async (world, cluster) =>
    {
        var sides = await Sides.Connect(cluster);
        var (client, spaces) = (sides.Minority, sides.Minority.Listener.Spaces);
        await client.Expect("SET {t}lock old NX", "+OK");
        await client.Expect("RPUSH {t}jobs one", ":1");
        await client.Expect("WATCH {t}lock", "+OK");
        await sides.Split(15 * Second);
        await sides.Majority.Expect("DEL {t}lock", ":1");

        // It would change nothing, so only its read could notice that the leader is cut off.
        var other = await cluster.Connect(sides.FormerLeader);
        Assert.StartsWith(Refusal, $"{await other.Ask("SET {t}lock new NX")}", StringComparison.Ordinal);
        Assert.StartsWith(Refusal, await Execute(client, "SET {t}new 1"), StringComparison.Ordinal);
        Assert.StartsWith(Refusal, await Execute(client, "SET {t}new 1", "LPOP {t}jobs"), StringComparison.Ordinal);
        Assert.StartsWith(Refusal, $"{await client.Ask("EVAL return\t1 1 {t}new")}", StringComparison.Ordinal);
        await client.Expect("BLPOP {t}jobs 1", "_");
        await client.Expect("EVAL_RO return\tredis.call('LLEN',KEYS[1]) 1 {t}jobs", ":1");

        var key = new BucketKey(BucketName.Default, Key.Of("{t}new"));
        var options = new VersionOptions(spaces.Ring.Buckets.Find(BucketName.Default)!);
        var conditionalPut = await new KeyUpdates(spaces.Gateway).Write(key, "1"u8.ToArray(), options, CancellationToken.None);
        Assert.StartsWith(Refusal, $"-{conditionalPut.Problem?.Code} {conditionalPut.Problem?.Text}", StringComparison.Ordinal);
        var restore = new RestoreBatch([new RestoredKey(key.Key, [new RestoredValue("1"u8.ToArray())])], Replaces: false);
        Assert.NotNull((await new RestoredKeys(spaces).Write(key.Bucket, restore, CancellationToken.None)).Problem);

        await sides.Heal();
        await client.Expect("EXISTS {t}lock {t}new", ":0");
        await client.Expect("LPOP {t}jobs", "$one");
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_worker_whose_pop_is_refused_is_disconnected_and_a_reader_is_not() => Run(nodes: 5, async (world, cluster) =>
    {
        var sides = await Sides.Connect(cluster);
        var reader = await cluster.Connect(sides.FormerLeader);
        reader.Listener.StartFailover("minority:6380");
        await sides.Split(15 * Second);
        sides.Minority.Send("BLPOP {t}jobs 0");
        reader.Send("XREAD BLOCK 0 STREAMS {t}log 0");
        await world.Delay(5 * Second);
        Assert.Equal((true, false), (sides.Minority.IsClosed, reader.IsClosed));
    });

    [Fact]
    public void A_primary_that_has_lost_its_data_is_no_part_of_the_majority() => Run(async (world, cluster) =>
    {
        var (stale, emptied, current) = (0, 1, 2);
        cluster.Nodes.Isolate(stale);
        await world.Delay(15 * Second);
        await (await cluster.Connect(current)).Expect("SET lock first NX", "+OK");
        cluster.Nodes.Crash(emptied, CrashKind.Reset);
        cluster.Nodes.Empty(emptied);
        cluster.Nodes.HealAll();
        cluster.Nodes.Isolate(current);
        await cluster.Nodes.Start(emptied);
        await world.Delay(15 * Second);

        // The read of an available command must not spare the next command its own.
        var client = await cluster.Connect(stale);
        await client.Expect("PERSIST lock", ":0");
        Assert.Equal(RequestResult.NotDone, (await client.Ask("SET lock second NX")).Result);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_fallback_still_completes_a_quorum_that_is_larger_than_the_majority() => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            cluster.Nodes.Crash(sides.FormerLeader, CrashKind.Reset);
            await world.Delay(15 * Second);
            await sides.Majority.Expect("SET {t}lock 1 NX", "+OK");
        },
        settings: "kv-store.quorum { r = 3, w = 3 }");

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(Sides.Unprotected)]
    [InlineData("kv-store.quorum { r = 1, w = 1 }")]
    public void Both_sides_take_the_lock_without_the_protection_or_with_a_smaller_quorum(string settings) => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            await sides.Split(15 * Second);
            await sides.Minority.Expect("SET {t}lock minority NX", "+OK");
            await sides.Majority.Expect("SET {t}lock majority NX", "+OK");
        },
        settings: settings);

    private static async Task<RedisReply[]> Contest(RedisConnection client, string side)
    {
        client.Send(Contested.Select(command => command.Replace("#", side, StringComparison.Ordinal)));
        return await client.Receive(Contested.Length);
    }

    private static async Task<string> Execute(RedisConnection client, params string[] commands)
    {
        foreach (var command in commands.Prepend("MULTI")) await client.Ask(command);
        return $"{await client.Ask("EXEC")}";
    }
}
