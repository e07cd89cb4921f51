namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>
/// The same generated commands on every type to a real redis-server and to a node: alone, in transactions and in scripts.
/// </summary>
public sealed class GeneratedTypesSpec(RespNode node) : IClassFixture<RespNode>
{
    private const int CommandsOfSeed = 100;

    private const string Script = "redis.setresp(tonumber(ARGV[1])) return redis.pcall(unpack(ARGV, 2))";

    private static readonly int Seeds = TestLength.Of(10, 200);

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default", "2", 0)]
    [InlineData("default", "3", 1000)]
    [InlineData(RespNode.Strong, "2", 2000)]
    [InlineData(RespNode.Strong, "3", 3000)]
    [InlineData("default", "3", -1000)]
    [InlineData(RespNode.Strong, "2", -2000)]
    public async Task Generated_commands_match_redis_server_in_replies_and_state(string bucket, string protocol, int firstSeed)
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        theirs.Ask("HELLO", protocol);
        ours.Ask("HELLO", protocol);
        Assert.Equal("+OK\r\n", ours.Ask("KV.USE", bucket));
        var differences = Enumerable.Range(firstSeed, Seeds).SelectMany(seed => Differences(seed).Take(1)).Take(10).ToList();
        Assert.True(differences.Count == 0, string.Join('\n', differences));

        IEnumerable<string> Differences(int seed)
        {
            var random = new Random(seed);
            // Negative seeds concentrate on conditions, which rarely hold among the other commands.
            var generated = new GeneratedTypeCommands(random, $"{seed}", seed < 0 ? GeneratedTypeCommands.ConditionForms : null);
            return
                from command in generated
                    .Fill(isLarge: seed % 5 == 0)
                    .Concat(Enumerable.Range(0, CommandsOfSeed).Select(_ => generated.Next()))
                    .Concat(generated.Keys.SelectMany(key => new[] { ReadAll(theirs, key), ["PEXPIRETIME", key] }))
                let way = random.Next(8)
                let expected = Ask(theirs, command, way, protocol)
                let found = Ask(ours, command, way, protocol)
                where expected != found
                select $"seed {seed}, way {way}: {string.Join(' ', command)}\n  redis-server: {expected}\n"
                    + $"  here:         {found}";
        }
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Arities_and_key_positions_match_redis_server()
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        var generated = new GeneratedTypeCommands(new Random(1), "keys");
        foreach (var command in Enumerable.Range(0, 1500).Select(_ => generated.Next())
            .Where(command => theirs.Ask(command)[0] != '-'))
            Assert.Equal(Told(theirs, command), Told(ours, command));

        static string Told(RawRedis redis, string[] command)
        {
            var info = ReplyTree.Of(redis.Ask("COMMAND", "INFO", command[0])).Items[0].Items;
            var access = info[2].Items.Single(flag => flag.Text is "readonly" or "write");
            return $"{info[0]} {info[1]} {access} {info[3]} {info[4]} {info[5]} {redis.Ask(["COMMAND", "GETKEYS", .. command])}";
        }
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void Commands_outside_the_generated_set_handle_a_hash(string bucket)
    {
        using var ours = new RawRedis(node.Port.Port);
        ours.Ask("KV.USE", bucket);
        ours.Ask("HSET", "h", "f", "v");
        Assert.All(["KV.GET h", "KV.PUT h v", "KV.DEL h"], line =>
            Assert.StartsWith("-WRONGTYPE", ours.Ask(line.Split(' ')), StringComparison.Ordinal));
        Assert.Equal("*2\r\n$-1\r\n$-1\r\n", ours.Ask("MGET", "h", "apart"));
        Assert.Equal(":19\r\n$8\r\nlistpack\r\n", ours.Ask("MEMORY", "USAGE", "h") + ours.Ask("OBJECT", "ENCODING", "h"));
        Assert.Equal("+OK\r\n", ours.Ask("RESTORE", "apart", "0", ReplyTree.Of(ours.Ask("DUMP", "h")).Text));
        Assert.Equal("$1\r\nv\r\n", ours.Ask("HGET", "apart", "f"));
    }

    private static string[] ReadAll(RawRedis redis, string key) => ReplyTree.Of(redis.Ask("TYPE", key)).Text switch
    {
        "hash" => ["HGETALL", key],
        "list" => ["LRANGE", key, "0", "-1"],
        "set" => ["SMEMBERS", key],
        "zset" => ["ZRANGE", key, "0", "-1", "WITHSCORES"],
        // PFCOUNT changes the header of a HyperLogLog only in Redis.
        _ when key[^2] is 'P' or 'G' => ["GETRANGE", key, "16", "-1"],
        _ => ["GET", key],
    };

    private static string Ask(RawRedis redis, string[] command, int way, string protocol)
    {
        string[] keys = [.. command.Where(word => word.StartsWith('{'))];
        // Without values, HSCAN has the reply of SSCAN.
        var kind = command is ["HSCAN", ..] && command.Contains("NOVALUES") ? "SSCAN" : command[0];
        foreach (var removal in GeneratedTypeCommands.Before(command)) redis.Ask(removal);
        switch (way)
        {
            case 0:
                var queued = redis.Ask("MULTI") + redis.Ask(command);
                var done = ReplyTree.Of(redis.Ask("EXEC"));
                return $"{queued.ReplaceLineEndings(" ")}{done.Items.SingleOrDefault(done).AsPromised(kind)}";
            // Lua has no 64-bit integers.
            case 1 when command[0] is not ("HINCRBY" or "INCR" or "INCREX"):
                return Answer(["EVAL", Script, $"{keys.Length}", .. keys, protocol, .. command]);
            // PFCOUNT, and an LTRIM that removes nothing, are changes only in Redis. A failed BITFIELD that
            // extends the string is one only here.
            case 2 when keys.Length > 0 && command[0] is not ("LTRIM" or "PFCOUNT") && !command.Contains("fail"):
                return $"{redis.Ask(["WATCH", .. keys])}{Answer(command)} {redis.Ask("MULTI")}{redis.Ask("EXEC")}"
                    .ReplaceLineEndings(" ");
            default:
                return Answer(command);
        }

        string Answer(string[] sent) => $"{ReplyTree.Of(redis.Ask(sent)).AsPromised(kind)}";
    }
}
