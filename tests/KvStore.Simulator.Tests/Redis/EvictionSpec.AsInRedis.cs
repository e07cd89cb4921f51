using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>What Redis's policies, flags and figures mean in a bucket with a limit.</summary>
public sealed partial class EvictionSpec
{
    private const string PopAndReserve = "return(redis.call('ZADD',KEYS[2],1,redis.call('RPOP',KEYS[1])))";

    private const string Grow = "return(redis.call('RPUSH',KEYS[1],'x')+redis.call('RPUSH',KEYS[2],'x'))";

    [Theory]
    [InlineData(RedisCluster.Default, "")]
    [InlineData(RedisCluster.Default, "{t}")]
    [InlineData(RedisCluster.Strong, "")]
    [InlineData(RedisCluster.Strong, "{t}")]
    public void A_full_bucket_runs_what_Redis_runs_above_maxmemory(string bucket, string tag) => Run("0 noeviction", async () =>
    {
        const string Library = $"#!lua\tname=full\nlocal\tgrow=function(KEYS){Grow}end;redis.register_function('plain',grow);"
            + "redis.register_function{function_name='allowed',callback=grow,flags={'allow-oom'}}";
        await _client.Expect($"FUNCTION LOAD {Library}", "$full");
        await _client.Ask($"KV.USE {bucket}");
        await Write("fill", 5);
        foreach (var setup in new[] { "RPUSH @jobs a b c d", "SADD @new x y", "HSET @cart f v", "SET @old 1", "SET @big 1" })
            Assert.NotEqual('-', (await _client.Ask(Tagged(setup))).Kind);
        await _client.Expect("CONFIG SET maxmemory 2k", "+OK");
        await Wait(2);

        string[] refused =
        [
            $"EVAL {Grow} 2 @a @b", $"EVAL #!lua\n{PopAndReserve} 2 @jobs @reserved-jobs", "FCALL plain 2 @a @b",
            "COPY @old @copy", $"EVAL redis.call('GET',KEYS[1]);{Grow} 2 @a @b", "SUNIONSTORE @union @new",
        ];
        foreach (var command in refused) await ExpectFull(Tagged(command));
        await _client.Expect(Tagged("EXISTS @a @b @reserved-jobs @copy @union"), ":0");

        await _client.Expect(Tagged($"EVAL {PopAndReserve} 2 @jobs @reserved-jobs"), ":1");
        await _client.Expect(Tagged("EVAL redis.call('DEL',KEYS[1]);return(redis.call('INCR',KEYS[2])) 2 @big @deleted"), ":1");
        await _client.Expect(Tagged($"EVAL #!lua\tflags=allow-oom\n{Grow} 2 @a @b"), ":2");
        await _client.Expect(Tagged("FCALL allowed 2 @a @b"), ":4");
        await _client.Expect(Tagged("RENAME @old @a-longer-name"), "+OK");
        await _client.Expect(Tagged("SMOVE @new @seen x"), ":1");
        await _client.Expect(Tagged("HEXPIRE @cart 60 FIELDS 1 f"), "*[:1]");
        _client.Send("MULTI", Tagged($"EVAL {PopAndReserve} 2 @jobs @second"), Tagged("SMOVE @new @third y"), "EXEC");
        Assert.Equal("*[:1 :1]", $"{(await _client.Receive(4))[^1]}");
        await ExpectFull("SET more 1");

        string Tagged(string command) => command.Replace("@", tag, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(KeyPlacement.Tag)]
    [InlineData(KeyPlacement.Together)]
    public void Volatile_ttl_evicts_the_keys_that_expire_first(KeyPlacement placement) => Run("1m volatile-ttl", async () =>
    {
        await Nodes.Node(0)!.RingOwner.Ask(
            new RingCommands.ChangeBucket(new BucketChange.Empty(BucketName.Default) { Placement = placement }),
            Timeout.InfiniteTimeSpan);
        await Write("session", 400, " EX 2592000");
        for (var round = 0; round < 10; round++)
        {
            await Write($"page{round}:", 100, " EX 600");
            await Wait(1);
        }
        await Wait(2);

        Assert.InRange(await Info("used_memory"), 900_000, 1_000_000);
        Assert.Equal(400, await Count("session"));
    });

    [Theory]
    [InlineData("allkeys-lfu", "often")]
    [InlineData("allkeys-lru", "lately")]
    [InlineData("allkeys-lrm", "written")]
    public void Each_policy_keeps_its_own_kind_of_keys(string policy, string kept) => Run($"10m {policy}", async () =>
    {
        await Write("often", 40);
        await Write("lately", 40);
        for (var round = 0; round < 6; round++) await OnEach("GET often", 40);
        await Write("idle", 100);
        await Write("written", 40);
        await OnEach("GET lately", 40);

        await _client.Expect("CONFIG SET maxmemory 80k", "+OK");
        await Wait(4);

        await _client.Expect("CONFIG GET maxmemory-policy", $"*[$maxmemory-policy ${policy}]");
        Assert.InRange(await Count(""), 70, 80);
        Assert.InRange(await Count(kept), 38, 40);
    });

    [Fact]
    public void Random_eviction_ignores_use() => Run("10m allkeys-random", async () =>
    {
        await Write("old", 100);
        await Write("new", 100);
        await _client.Expect("CONFIG SET maxmemory 100k", "+OK");
        await Wait(4);

        Assert.InRange(await Count("old"), 30, 65);
        Assert.InRange(await Count("new"), 30, 65);
    });

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public void Only_the_commands_that_touch_a_key_in_Redis_count_as_a_use(int nodes) => Run(
        "10m allkeys-lfu",
        async () =>
        {
            await _client.Ask("SET string 1");
            await _client.Ask("HSET hash f v");
            string[] inspections = ["EXISTS", "TYPE", "TTL", "PTTL", "EXPIRETIME", "MEMORY USAGE", "OBJECT ENCODING", "WATCH"];
            foreach (var command in inspections) Assert.False(await IsUse(command, "string"), command);
            foreach (var command in new[] { "GET", "STRLEN", "TOUCH", "DUMP" }) Assert.True(await IsUse(command, "string"));
            Assert.True(await IsUse("HLEN", "hash"));

            await _client.Expect("CLIENT NO-TOUCH ON", "+OK");
            Assert.Contains(" flags=T ", (await _client.Ask("CLIENT INFO")).Text);
            Assert.False(await IsUse("GET", "string"));
            Assert.False(await IsUse("HLEN", "hash"));
            Assert.True(await IsUse("TOUCH", "string"));
            await _client.Ask("RESET");
            Assert.True(await IsUse("GET", "string"));
        },
        nodes);

    [Fact]
    public void No_touch_covers_reads_of_several_keys_scripts_and_transactions() => Run("10m allkeys-lfu", async () =>
    {
        const string key = "{t}a";
        string[] reads = ["MGET {t}b", "MGET x y", "EVAL redis.call('GET',KEYS[1]) 1", "EVAL redis.call('GET',KEYS[3]) 3 x y"];
        await _client.Ask($"SET {key} 1");
        await _client.Expect("CLIENT NO-TOUCH ON", "+OK");

        foreach (var read in reads) Assert.False(await IsUse(read, key), read);
        var before = await _client.Ask($"OBJECT FREQ {key}");
        _client.Send("MULTI", "GET x", "GET y", $"GET {key}", "EXEC");
        await _client.Receive(5);
        await Wait(0.5);
        await _client.Expect($"OBJECT FREQ {key}", $"{before}");
        Assert.True(await IsUse("TOUCH {t}b", key));

        await _client.Expect("CLIENT NO-TOUCH OFF", "+OK");
        foreach (var read in reads) Assert.True(await IsUse(read, key), read);
    });

    [Fact]
    public void Used_memory_is_what_maxmemory_limits() => Run("32m allkeys-lru", async () =>
    {
        Assert.Equal(0, await Info("used_memory"));
        await Write("page", 100);
        await Wait(6);
        var used = await Info("used_memory");
        Assert.InRange(used, 100_000, 101_000);

        await OnEach("DEL page", 100);
        await Wait(6);
        Assert.Equal(0, await Info("used_memory"));
        Assert.Equal(used, await Info("used_memory_peak"));
        await _client.Expect("SELECT 1", "+OK");
        Assert.True(await Info("used_memory") > used, "A database without a limit reports the size of the process.");
    });

    private async Task<int> Count(string prefix) => (await _client.Ask($"KEYS {prefix}*")).Texts.Length;

    /// <summary>Also waits until the leaders have heard of the reads that left them out.</summary>
    private async Task OnEach(string command, int count)
    {
        _client.Send(Enumerable.Range(0, count).Select(i => $"{command}{i}"));
        await _client.Receive(count);
        await Wait(0.5);
    }

    private async Task<bool> IsUse(string command, string key)
    {
        var before = await _client.Ask($"OBJECT FREQ {key}");
        Assert.Equal(':', before.Kind);
        Assert.NotEqual('-', (await _client.Ask($"{command} {key}")).Kind);
        await Wait(0.5);
        return (await _client.Ask($"OBJECT FREQ {key}")).Text != before.Text;
    }
}
