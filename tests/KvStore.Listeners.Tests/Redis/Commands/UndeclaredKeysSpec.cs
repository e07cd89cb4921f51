namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Scripts and SORT use keys that they have not declared, as they do in redis-server.</summary>
public sealed class UndeclaredKeysSpec(RespNode node) : IClassFixture<RespNode>
{
    private const string Enqueue =
        "local id = redis.call('INCR', KEYS[1]) redis.call('HSET', '{q}job:' .. id, 'data', ARGV[1], 'next', id - 1) return id";

    private const string Walk =
        "local id, seen = redis.call('GET', KEYS[1]), {} while id and id ~= '0' do "
        + "seen[#seen + 1] = redis.call('HGET', '{q}job:' .. id, 'data') "
        + "id = redis.call('HGET', '{q}job:' .. id, 'next') end return seen";

    private static readonly string[] SortOptions =
    [
        "BY {s}weight:*", "BY {s}object:*->rank", "BY nosort", "GET #", "GET {s}weight:*", "GET {s}object:*->rank",
        "GET {s}object:*", "GET {s}weight:*->", "GET constant", "DESC", "LIMIT 1 3", "STORE {s}sorted",
    ];

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default")]
    [InlineData(RespNode.Together)]
    [InlineData(RespNode.Strong)]
    public async Task Pipelined_scripts_and_commands_give_the_same_replies_as_redis_server(string bucket)
    {
        var random = new Random(1);
        await Compare(bucket, Enumerable.Range(0, 120).SelectMany(i => (string[][])(random.Next(7) switch
        {
            0 => [["EVAL", Walk, "1", "{q}id"]],
            1 => [["HSET", $"{{q}}job:{1 + random.Next(1 + i / 4)}", "data", $"changed{i}"]],
            2 => [["HGET", $"{{q}}job:{1 + random.Next(1 + i / 3)}", "data"]],
            3 => [["MULTI"], ["EVAL", Enqueue, "1", "{q}id", $"{i}"], ["EVAL", Walk, "1", "{q}id"], ["EXEC"]],
            4 => [["EVAL", "return redis.call('INCR', '{q}plain')", "0"], ["GET", "{q}plain"]],
            _ => [["EVAL", Enqueue, "1", "{q}id", $"{i}"]],
        })));
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public async Task Generated_sorts_with_patterns_give_the_same_replies_as_redis_server(string bucket)
    {
        var random = new Random(2);
        var setUp = Enumerable.Range(1, 8).SelectMany(i => (string[])
            [$"RPUSH {{s}}list {i * 5 % 9}", $"SET {{s}}weight:{i + 2} {i * 3 % 4}", $"HSET {{s}}object:{i} rank {i * 7 % 11}"]);
        var sorts = Enumerable.Range(0, 150).SelectMany(_ => (string[])
            [$"SORT {{s}}list {string.Join(' ', random.GetItems(SortOptions, 1 + random.Next(4)))}", "LRANGE {s}sorted 0 -1"]);
        await Compare(
            bucket, setUp.Concat(sorts).Append("SORT {s}list BY {s}object:*->rank ALPHA").Select(line => line.Split(' ')));
    }

    [Fact]
    public void A_script_in_a_transaction_across_partitions_uses_undeclared_keys()
    {
        using var redis = new RawRedis(node.Port.Port);
        const string script = "return redis.call('INCR', KEYS[1] .. ':' .. redis.call('INCR', KEYS[1]))";
        string[][] commands = [["MULTI"], .. "abcd".Select(tag => (string[])["EVAL", script, "1", $"{{{tag}}}n"]), ["EXEC"]];
        Assert.Equal("*4\r\n:1\r\n:1\r\n:1\r\n:1\r\n", commands.Select(command => redis.Ask(command)).ToList()[^1]);
        Assert.Equal(":4\r\n", redis.Ask("EXISTS", "{a}n:1", "{b}n:1", "{c}n:1", "{d}n:1"));
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void Too_many_keys_are_refused(string bucket)
    {
        using var redis = new RawRedis(node.Port.Port);
        redis.Ask("KV.USE", bucket);
        const string script = "local name = '{x}' .. ('x'):rep(2000) redis.call('SET', KEYS[1], 1) "
            + "for i = 1, 5000 do redis.call('GET', name .. i) end";
        Assert.Contains("too many undeclared keys", redis.Ask("EVAL", script, "1", "{x}k"), StringComparison.Ordinal);
        Assert.Equal(":0\r\n", redis.Ask("EXISTS", "{x}k"));
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("{many}")]
    [InlineData("many:")]
    public void Too_many_changes_are_refused(string prefix)
    {
        using var redis = new RawRedis(node.Port.Port);
        const string script = "for i = 0, 50 do local t = {} for j = 1, 2000 do t[j] = ARGV[1] .. (2000 * i + j) end "
            + "redis.call('MSET', unpack(t)) end";
        Assert.Contains("changes too many keys", redis.Ask("EVAL", script, "0", prefix), StringComparison.Ordinal);
        Assert.Equal(":0\r\n", redis.Ask("EXISTS", $"{prefix}1"));
    }

    [Theory]
    [InlineData("default", "{backlog}:")]
    [InlineData("default", "backlog:")]
    public void A_script_removes_a_backlog_of_jobs(string bucket, string prefix) => RemoveBacklog(bucket, prefix, jobs: 800);

    /// <summary>BullMQ cleans 10,000 jobs at a time.</summary>
    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default", "{large}:")]
    [InlineData("default", "large:")]
    [InlineData(RespNode.Strong, "{large}:")]
    [InlineData(RespNode.Strong, "large:")]
    public void A_script_removes_a_large_backlog_of_jobs(string bucket, string prefix) =>
        RemoveBacklog(bucket, prefix, jobs: 10_000);

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void A_key_may_be_named_after_the_time_or_a_random_number(string bucket)
    {
        using var redis = new RawRedis(node.Port.Port);
        redis.Ask("KV.USE", bucket);
        redis.Ask("SADD", "{t}set", "a", "b", "c", "d", "e", "f", "g", "h");
        const string script = "local now = redis.call('TIME') "
            + "return redis.call('INCR', '{t}' .. now[1] .. now[2] .. redis.call('SRANDMEMBER', KEYS[1]))";
        Assert.Equal(":1\r\n", redis.Ask("EVAL", script, "1", "{t}set"));
    }

    private static string WithoutTags(string word) =>
        word.Replace("{q}", "q:", StringComparison.Ordinal).Replace("{s}", "s:", StringComparison.Ordinal);

    /// <summary>Deletes six keys for each job, of which one exists.</summary>
    private void RemoveBacklog(string bucket, string prefix, int jobs)
    {
        const string add = "for id = 1, ARGV[2] do redis.call('ZADD', KEYS[1], id, id) "
            + "redis.call('HSET', ARGV[1] .. id, 'name', 'job') end return 1";
        const string remove = "local removed = 0 for _, id in ipairs(redis.call('ZRANGE', KEYS[1], 0, -1)) do "
            + "local k = ARGV[1] .. id "
            + "removed = removed + redis.call('DEL', k, k .. ':a', k .. ':b', k .. ':c', k .. ':d', k .. ':e') end "
            + "redis.call('DEL', KEYS[1]) return removed";
        using var redis = new RawRedis(node.Port.Port);
        redis.Ask("KV.USE", bucket);
        Assert.Equal(":1\r\n", redis.Ask("EVAL", add, "1", $"{prefix}done", prefix, $"{jobs}"));
        Assert.Equal($":{jobs}\r\n", redis.Ask("EVAL", remove, "1", $"{prefix}done", prefix));
        Assert.Equal(":0\r\n", redis.Ask("EXISTS", $"{prefix}done", $"{prefix}1", $"{prefix}{jobs}"));
    }

    private async Task Compare(string bucket, IEnumerable<string[]> generated)
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        Assert.Equal("+OK\r\n", ours.Ask("KV.USE", bucket));
        var commands = generated.ToList();
        // The same again without the tags.
        commands.AddRange(commands.ConvertAll(command => Array.ConvertAll(command, WithoutTags)));
        foreach (var command in commands)
        {
            theirs.Send(command);
            ours.Send(command);
        }

        foreach (var line in commands.Select(command => string.Join(' ', command)))
            Assert.Equal((line, theirs.Receive()), (line, ours.Receive()));
    }
}
