namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Scripts call KEYS and SCAN.</summary>
public sealed class ScriptListingsSpec(RespNode node) : IClassFixture<RespNode>
{
    private const string Keys = "local function list(pattern) return redis.call('KEYS', pattern) end ";

    private const string Scan = "local function list(pattern) local all, cursor = {}, '0' repeat "
        + "local page = redis.call('SCAN', cursor, 'MATCH', pattern, 'COUNT', 3) cursor = page[1] "
        + "for _, key in ipairs(page[2]) do all[#all + 1] = key end until cursor == '0' return all end ";

    [Theory]
    [InlineData("default", Keys, "a:")]
    [InlineData("default", Scan, "b:")]
    [InlineData("default", Scan, "{c}:")]
    [InlineData(RespNode.Strong, Keys, "d:")]
    [InlineData(RespNode.Together, Scan, "e:")]
    public void A_script_clears_the_keys_that_match(string bucket, string list, string prefix)
    {
        using var redis = new RawRedis(node.Port.Port);
        redis.Ask("KV.USE", bucket);
        redis.Ask(["MSET", "kept", "1", .. Enumerable.Range(0, 50).SelectMany(i => (string[])[$"{prefix}{i}", "1"])]);
        var script = list + "local all = list(ARGV[1]) for _, key in ipairs(all) do redis.call('DEL', key) end return #all";
        Assert.Equal(":50\r\n", redis.Ask("EVAL", script, "0", $"{prefix}*"));
        Assert.Equal("*0\r\n", redis.Ask("KEYS", $"{prefix}*"));
        Assert.Equal(":1\r\n", redis.Ask("EXISTS", "kept"));
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void A_script_lists_under_the_lock_with_more_keys_than_one_piece_has(string bucket)
    {
        using var redis = new RawRedis(node.Port.Port);
        redis.Ask("KV.USE", bucket);
        foreach (var keys in Enumerable.Range(0, 10_000).Chunk(1000))
            redis.Ask(["MSET", .. keys.SelectMany(i => (string[])[$"many:{i}", "1"])]);
        var script = Keys + "for _, key in ipairs(list('many:*')) do redis.call('DEL', key) end "
            + "return redis.call('INCR', 'runs')";
        Assert.Equal(":1\r\n", redis.Ask("EVAL", script, "0"));
        Assert.Equal("*0\r\n", redis.Ask("KEYS", "many:*"));
    }

    [Theory]
    [InlineData(Keys, "f")]
    [InlineData(Scan, "g")]
    public void A_listing_shows_the_changes_of_its_script(string list, string prefix)
    {
        using var redis = new RawRedis(node.Port.Port);
        redis.Ask("MSET", $"{prefix}1", "1", $"{prefix}2", "1", $"{prefix}3", "1");
        var script = list + "local p = ARGV[1] redis.call('DEL', p .. 1) redis.call('INCR', p .. 2) "
            + "redis.call('SADD', p .. 4, 'x') local all = list(p .. '?') table.sort(all) return {ok = table.concat(all, ' ')}";
        Assert.Equal($"+{prefix}2 {prefix}3 {prefix}4\r\n", redis.Ask("EVAL", script, "1", $"{prefix}1", prefix));
    }

    [Fact]
    public void Scripts_and_plain_commands_continue_from_the_same_cursors()
    {
        using var redis = new RawRedis(node.Port.Port);
        string[] keys = [.. Enumerable.Range(10, 30).Select(i => $"h{i}")];
        foreach (var key in keys) redis.Ask("SADD", key, "x");
        redis.Ask("SET", "h-string", "x");
        List<string> found = [];
        var cursor = "0";
        for (var step = 0; step == 0 || cursor != "0"; step++)
        {
            string[] scan = ["SCAN", cursor, "MATCH", "h*", "COUNT", "2", "TYPE", "set"];
            var page = ReplyTree.Of(redis.Ask(step % 2 == 0 ? ["EVAL", "return redis.call(unpack(ARGV))", "0", .. scan] : scan));
            cursor = page.Items[0].Text;
            found.AddRange(page.Items[1].Items.Select(key => key.Text));
        }
        Assert.Equal(keys, found.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_listing_sees_the_earlier_scripts_of_its_pipeline_and_of_its_transaction()
    {
        using var redis = new RawRedis(node.Port.Port);
        string[] count = ["EVAL", "return #redis.call('KEYS', 'i:*')", "2", "i:a", "i:b"];
        string[] add = ["EVAL", "return redis.call('INCR', 'i:' .. ARGV[1])", "2", "i:a", "i:b"];
        redis.SendTogether(count, [.. add, "1"], count, ["MULTI"], [.. add, "2"], count, ["EXEC"]);
        var replies = Enumerable.Range(0, 7).Select(_ => redis.Receive()).ToList();
        Assert.Equal([":0\r\n", ":1\r\n", "*2\r\n:1\r\n:2\r\n"], [replies[0], replies[2], replies[6]]);
    }

    [Theory]
    [InlineData("redis.call('KEYS')", "Wrong number of args")]
    [InlineData("redis.call('SCAN', 'x')", "invalid cursor")]
    [InlineData("redis.call('SCAN', 0, 'COUNT')", "syntax error")]
    [InlineData("redis.call('KEYS', ('x'):rep(9000))", "a pattern has at most")]
    [InlineData("for i = 1, 300 do redis.call('KEYS', i) end", "lists too many keys")]
    public void A_wrong_or_excessive_listing_is_refused(string script, string error)
    {
        using var redis = new RawRedis(node.Port.Port);
        Assert.Contains(error, redis.Ask("EVAL", script, "0"), StringComparison.Ordinal);
    }
}
