namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Tests scripts and commands that combine keys of different partitions, over real connections to a full node.</summary>
public sealed class AnyKeysSpec(RespNode node) : IClassFixture<RespNode>
{
    private const string Take = "local id = redis.call('RPOPLPUSH', KEYS[1], KEYS[2]) redis.call('INCR', 'job:' .. id) return id";

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void Pipelined_scripts_take_from_a_long_queue_in_order(string bucket)
    {
        using var redis = Connect(bucket);
        redis.Ask(["LPUSH", "wait", .. Enumerable.Range(1000, 3000).Select(id => $"{id}")]);
        for (var i = 0; i < 40; i++) redis.Send("EVAL", Take, "3", "wait", "active", "");
        redis.Send("EVAL", "not Lua", "2", "wait", "active");
        redis.Send("GET", "job:1039");
        for (var i = 0; i < 40; i++) Assert.Equal($"$4\r\n{1000 + i}\r\n", redis.Receive());
        Assert.StartsWith("-ERR Error compiling", redis.Receive(), StringComparison.Ordinal);
        Assert.Equal("$1\r\n1\r\n", redis.Receive());
        Assert.Equal("+OK\r\n", redis.Ask("RENAME", "wait", "paused"));
        Assert.Equal(":2960\r\n", redis.Ask("LLEN", "paused"));
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void A_script_that_finds_a_key_elsewhere_runs_once_and_in_its_place_in_the_pipeline(string bucket)
    {
        using var redis = Connect(bucket);
        for (var i = 1; i <= 3; i++)
        {
            redis.Send("SET", "there", "0");
            redis.Send("EVAL", "redis.pcall('INCRBY', 'there', redis.call('INCR', KEYS[1]))", "1", "here");
            redis.Send("GET", "there");
            Assert.Equal($"+OK\r\n$-1\r\n$1\r\n{i}\r\n", redis.Receive() + redis.Receive() + redis.Receive());
        }
    }

    [Fact]
    public void A_function_uses_keys_of_several_partitions()
    {
        using var redis = Connect("default");
        redis.Ask("FUNCTION", "LOAD", $"#!lua name=queues\nredis.register_function('take', function(KEYS) {Take} end)");
        redis.Ask("LPUSH", "new", "7");
        Assert.Equal("$1\r\n7\r\n", redis.Ask("FCALL", "take", "2", "new", "taken"));
        Assert.Equal(":2\r\n", redis.Ask("EXISTS", "taken", "job:7"));
    }

    [Fact]
    public void A_script_that_returns_CROSSSLOT_itself_is_not_repeated()
    {
        using var redis = Connect("default");
        redis.Ask("EVAL", "redis.call('INCR', KEYS[1]) return {err = 'CROSSSLOT undeclared key'}", "1", "once");
        Assert.Equal("$1\r\n1\r\n", redis.Ask("GET", "once"));
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void A_transaction_with_such_a_script_obeys_WATCH(string bucket)
    {
        using var redis = Connect(bucket);
        foreach (var (meanwhile, expected) in new[] { ("INCR", "*-1\r\n"), ("GET", "*2\r\n:1\r\n:2\r\n") })
        {
            redis.Ask("WATCH", "guard");
            redis.Ask(meanwhile, "guard");
            redis.Ask("MULTI");
            redis.Ask("INCR", "counted");
            redis.Ask("EVAL", "return redis.call('INCR', 'counted')", "1", "unrelated");
            Assert.Equal(expected, redis.Ask("EXEC"));
        }
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default", 1)]
    [InlineData("default", 5)]
    [InlineData(RespNode.Strong, 1)]
    [InlineData(RespNode.Strong, 5)]
    public async Task Scripts_that_find_each_others_busy_keys_neither_deadlock_nor_starve(string bucket, int keys)
    {
        const string script = "for _, key in ipairs{KEYS[1], ARGV[1]} do redis.call('SET', key, redis.call('GET', key) + 1) end";
        using var writer = Connect(bucket);
        writer.Ask("MSET", "q:a", "0", "q:b", "0");
        var scripts = Task.WhenAll(Repeat("q:a", "q:b"), Repeat("q:b", "q:a"));
        var total = 60;
        for (; !scripts.IsCompleted; total++) Assert.StartsWith(":", writer.Ask("INCR", "q:a"), StringComparison.Ordinal);
        await scripts;
        Assert.Equal($":{total}\r\n:60\r\n", writer.Ask("INCRBY", "q:a", "0") + writer.Ask("INCRBY", "q:b", "0"));

        Task Repeat(string declared, string found) => Task.Factory.StartNew(() =>
        {
            using var redis = Connect(bucket);
            string[] command = ["EVAL", script, $"{keys}", .. Enumerable.Repeat(declared, keys), found];
            for (var i = 0; i < 30; i++) Assert.Equal("$-1\r\n", redis.Ask(command));
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    [Fact]
    public void Events_and_messages_are_published_once_and_a_waiting_client_is_served()
    {
        using RawRedis redis = Connect("default"), subscriber = Connect("default"), worker = Connect("default");
        redis.Ask("RPUSH", "draft", "x");
        redis.Ask("CONFIG", "SET", "notify-keyspace-events", "KA");
        subscriber.Ask("PSUBSCRIBE", "*:draft");
        worker.Send("BLPOP", "ready", "0");
        redis.Ask("EVAL", "redis.call('RENAME', 'draft', 'ready') redis.call('PUBLISH', 'on:draft', 'done')", "0");
        Assert.EndsWith("rename_from\r\n", subscriber.Receive(), StringComparison.Ordinal);
        Assert.EndsWith("done\r\n", subscriber.Receive(), StringComparison.Ordinal);
        Assert.EndsWith("x\r\n", worker.Receive(), StringComparison.Ordinal);
        redis.Ask("CONFIG", "SET", "notify-keyspace-events", "");
    }

    [Fact]
    [Trait("Run", "Release")]
    public void Large_values_and_replies_cross_partitions()
    {
        using var redis = Connect("default");
        redis.Ask("SETRANGE", "large", "999999", "x");
        const string script = "for i = 1, ARGV[1] do redis.call('COPY', 'large', 'copy' .. i) end "
            + "return redis.call('MGET', 'copy1', 'copy2')";
        Assert.StartsWith("-ERR the command moves too much", redis.Ask("EVAL", script, "0", "16"), StringComparison.Ordinal);
        Assert.Equal(":0\r\n", redis.Ask("EXISTS", "copy1"));
        Assert.StartsWith("*2\r\n$1000000", redis.Ask("EVAL", script, "0", "3"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task SLOWLOG_and_a_metric_show_what_crosses_partitions()
    {
        using var redis = Connect("default");
        redis.Ask("CONFIG", "SET", "slowlog-log-slower-than", "0");
        redis.Ask("SUNION", "{a}1", "{a}2");
        Assert.DoesNotContain("across", redis.Ask("SLOWLOG", "GET", "1"), StringComparison.Ordinal);
        redis.Ask("SUNION", "{a}1", "{b}2");
        Assert.Contains("... (across 2 partitions)", redis.Ask("SLOWLOG", "GET", "1"), StringComparison.Ordinal);
        Assert.Matches("kv_resp_cross_partition_total.*SUNION", await node.Http.GetStringAsync("metrics"));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task The_cluster_port_refuses_them_with_an_error_that_a_script_can_catch()
    {
        var other = new WithClusterPort { Settings = ["kv-store.listeners.resp.cluster { enabled = on, port = 0 }"] };
        await other.InitializeAsync();
        try
        {
            using var redis = new RawRedis(other.ClusterPort);
            Assert.StartsWith("-CROSSSLOT Keys in request", redis.Ask("MSETNX", "a", "1", "b", "2"), StringComparison.Ordinal);
            Assert.StartsWith(
                "-ERR the key 'b'", redis.Ask("EVAL", "redis.call('INCR', 'a') redis.call('INCR', 'b')", "1", "a"),
                StringComparison.Ordinal);
            Assert.Equal(":2\r\n", redis.Ask("EVAL", "redis.pcall('INCR', 'b') return redis.call('INCR', 'a')", "1", "a"));
            Assert.Equal(":3\r\n", redis.Ask("EVAL", "local n = redis.call('INCR', 'a') redis.pcall('INCR', 'b') return n", "0"));
            Assert.Equal(":0\r\n", redis.Ask("EXISTS", "b"));
        }
        finally
        {
            await other.DisposeAsync();
        }
    }

    private RawRedis Connect(string bucket)
    {
        var redis = new RawRedis(node.Port.Port);
        redis.Ask("KV.USE", bucket);
        return redis;
    }

    private sealed class WithClusterPort : NodeFixture
    {
        public int ClusterPort => PortOf(2);
    }
}
