using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Commands whose results do not merge take effect only where a majority of the key's primaries is.</summary>
public sealed class SplitBrainSpec
{
    private const string Refusal = "-TRYAGAIN This request needs a majority of the key's primaries";

    private static readonly string[] Contested = ["SET {t}lock # NX", "LPOP {t}jobs", "HINCRBY {t}hash f 1", "APPEND {t}text #"];

    private static readonly string[] Unmergeable =
    [
        "INCR {t}id", "EXPIRE {t}token 1000", "SET {t}token b KEEPTTL", "XADD {t}events * n 1", "SREM {t}roles admin",
        "HDEL {t}hash f", "DEL {t}token",
    ];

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
        var client = sides.Minority;
        var spaces = sides.Minority.Listener.Spaces;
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
        var conditionalPut = await spaces.Updates.Write(key, "1"u8.ToArray(), options, CancellationToken.None);
        Assert.StartsWith(Refusal, $"-{conditionalPut.Problem?.Code} {conditionalPut.Problem?.Text}", StringComparison.Ordinal);
        var restore = new RestoreBatch([new RestoredKey(key.Key, [new RestoredValue("1"u8.ToArray())])], Replaces: false);
        Assert.NotNull((await new RestoredKeys(spaces).Write(key.Bucket, restore, CancellationToken.None)).Problem);

        await sides.Heal();
        await client.Expect("EXISTS {t}lock {t}new", ":0");
        await client.Expect("LPOP {t}jobs", "$one");
    });

    /// <summary>Without a delay, the former leader still has its term, so the first outcome may be unknown.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(15)]
    public void The_minority_acknowledges_no_increment_expiry_stream_entry_or_removal(int delay) => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            await Prepare(sides.Minority);
            await sides.Split(delay * Second);
            await sides.Majority.Expect("SET {t}session anna", "+OK");

            Assert.NotNull(await Delete(sides.Minority, "{t}session"));
            foreach (var command in Unmergeable)
                Assert.StartsWith(Refusal, $"{await sides.Minority.Ask(command)}", StringComparison.Ordinal);
            Assert.StartsWith(Refusal, await Delete(sides.Minority, "{t}session"), StringComparison.Ordinal);
            await sides.Minority.Expect("SET {t}cart book", "+OK");

            await sides.Heal();
            await sides.Majority.Expect("MGET {t}id {t}token {t}session {t}cart", "*[$100 $a $anna $book]");
            await sides.Majority.Expect("EXISTS {t}events {t}roles {t}hash", ":2");
        });

    [Fact]
    [Trait("Run", "Release")]
    public void The_minority_of_a_bucket_without_the_protection_accepts_them() => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            await Prepare(sides.Minority);
            await sides.Split(15 * Second);

            foreach (var command in Unmergeable) Assert.NotEqual('-', (await sides.Minority.Ask(command)).Kind);
            Assert.Null(await Delete(sides.Minority, "{t}id"));
        },
        settings: Sides.Unprotected);

    [Fact]
    public void The_minority_deletes_the_versions_that_a_context_covers() => Run(nodes: 5, async (world, cluster) =>
    {
        var sides = await Sides.Connect(cluster);
        var spaces = sides.Minority.Listener.Spaces;
        await sides.Minority.Expect("SET {t}cart book", "+OK");
        await sides.Split(15 * Second);
        var key = new BucketKey(BucketName.Default, Key.Of("{t}cart"));
        var options = new VersionOptions(spaces.Ring.Buckets.Find(BucketName.Default)!);
        Assert.True((await spaces.Versions.Read(key, options, CancellationToken.None)).TryGet(out var read, out _));

        var deleted = await spaces.Versions.Write(key, null, options with { Context = read.Context }, CancellationToken.None);

        Assert.Null(deleted.Problem);
        await sides.Heal();
        await sides.Majority.Expect("EXISTS {t}cart", ":0");
    });

    [Fact]
    public void An_addition_on_the_minority_counts_although_its_stale_copy_has_the_member() => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            await sides.Minority.Expect("SADD {t}set m other", ":2");
            await sides.Minority.Expect("ZADD {t}scores 1 m", ":1");
            await sides.Split(15 * Second);
            await sides.Majority.Expect("SREM {t}set m", ":1");
            await sides.Majority.Expect("ZADD {t}scores 2 m", ":0");
            await world.Delay(Second);

            await sides.Minority.Expect("SADD {t}set m", ":0");
            await sides.Minority.Expect("ZADD {t}scores CH 1 m", ":0");

            await sides.Heal();
            await sides.Majority.Expect("SISMEMBER {t}set m", ":1");
            await sides.Majority.Expect("ZSCORE {t}scores m", "$1");
        });

    [Fact]
    public void An_addition_on_the_minority_discards_nothing_whose_expiry_the_majority_has_removed() => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            await sides.Minority.Expect("HSET {t}session user anna", ":1");
            await sides.Minority.Expect("EXPIRE {t}session 20", ":1");
            await sides.Minority.Expect("HSET {t}fields user anna other 1", ":2");
            await sides.Minority.Expect("HEXPIRE {t}fields 20 FIELDS 1 user", "*[:1]");
            await sides.Split(15 * Second);
            await sides.Majority.Expect("PERSIST {t}session", ":1");
            await sides.Majority.Expect("HPERSIST {t}fields FIELDS 1 user", "*[:1]");
            await world.Delay(15 * Second);

            Assert.Equal(RequestResult.NotDone, (await sides.Minority.Ask("HSET {t}session page 2")).Result);
            await sides.Minority.Expect("HSET {t}fields page 2", ":1");

            await sides.Heal();
            await sides.Majority.Expect("HGET {t}session user", "$anna");
            await sides.Majority.Expect("HMGET {t}fields user page", "*[$anna $2]");
        });

    [Fact]
    public void An_addition_that_creates_a_key_without_the_majority_leaves_its_expiry_to_the_majority() => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            await sides.Split(15 * Second);
            await sides.Majority.Expect("HSET {t}order paid 100", ":1");
            await sides.Majority.Expect("PEXPIREAT {t}order 4102444800000", ":1");
            await world.Delay(Second);

            await sides.Minority.Expect("HSET {t}order seen 1", ":1");

            await sides.Heal();
            await sides.Majority.Expect("HMGET {t}order paid seen", "*[$100 $1]");
            await sides.Majority.Expect("PEXPIRETIME {t}order", ":4102444800000");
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
        var stale = 0;
        var emptied = 1;
        var current = 2;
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
        await client.Expect("LINSERT lock BEFORE a b", ":0");
        Assert.Equal(RequestResult.NotDone, (await client.Ask("SET lock second NX")).Result);
        Assert.StartsWith("-TRYAGAIN", await Delete(client, "lock"), StringComparison.Ordinal);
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

    private static async Task Prepare(RedisConnection client)
    {
        await client.Expect("MSET {t}id 100 {t}token a", "+OK");
        await client.Expect("SADD {t}roles admin", ":1");
        await client.Expect("HSET {t}hash f 1", ":1");
    }

    /// <summary>Deletes a key without a context, as HTTP and the .NET client do. Returns the error, or null.</summary>
    private static async Task<string?> Delete(RedisConnection client, string name)
    {
        var spaces = client.Listener.Spaces;
        var options = new VersionOptions(spaces.Ring.Buckets.Find(BucketName.Default)!) { Overwrites = true };
        var key = new BucketKey(BucketName.Default, Key.Of(name));
        var outcome = await spaces.Versions.Write(key, value: null, options, CancellationToken.None);
        return outcome.Problem is { } problem ? $"-{problem.Code} {problem.Text}" : null;
    }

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
