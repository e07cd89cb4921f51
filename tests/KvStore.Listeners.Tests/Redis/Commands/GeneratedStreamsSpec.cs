using System.Globalization;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>
/// The same generated commands on streams to a real redis-server and to a node: alone, in transactions and in scripts.
/// </summary>
public sealed class GeneratedStreamsSpec(RespNode node) : IClassFixture<RespNode>
{
    private const int CommandsOfSeed = 150;

    private const string Script = "redis.setresp(tonumber(ARGV[1])) return redis.pcall(unpack(ARGV, 2))";

    private static readonly int Seeds = TestLength.Of(5, 100);

    /// <summary>The fields of XINFO that describe Redis's own storage, or appear here only once they are in use.</summary>
    private static readonly string[] OtherFields = ["radix-tree-", "idmp-", "pids-", "iids-", "nacked-"];

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default", "2", 0)]
    [InlineData("default", "3", 1000)]
    [InlineData(RespNode.Strong, "2", 2000)]
    [InlineData(RespNode.Strong, "3", 3000)]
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
            var generated = new GeneratedStreamCommands(random, $"{seed}", isLarge: seed % 5 == 0);
            return
                from command in generated.Fill()
                    .Concat(Enumerable.Range(0, CommandsOfSeed).Select(_ => generated.Next()))
                    .Concat(generated.Keys.Select(key => new[] { "XINFO", "STREAM", key, "FULL", "COUNT", "0" }))
                let way = random.Next(6)
                let expected = Ask(theirs, command, way, protocol)
                let found = Ask(ours, command, way, protocol)
                where expected != found
                select $"seed {seed}, way {way}: {string.Join(' ', command)}\n  redis-server: {expected}\n"
                    + $"  here:         {found}";
        }
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Key_positions_match_redis_server()
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        var generated = new GeneratedStreamCommands(new Random(1), "keys", isLarge: false);
        var valid = generated.Fill().Concat(Enumerable.Range(0, 400).Select(_ => generated.Next()))
            .Where(command => theirs.Ask(command)[0] != '-');
        Assert.All(valid, command =>
            Assert.Equal(theirs.Ask(["COMMAND", "GETKEYS", .. command]), ours.Ask(["COMMAND", "GETKEYS", .. command])));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task An_approximate_trim_of_small_entries_removes_the_same_blocks_as_redis_server()
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        string[] commands =
        [
            "XTRIM capped MAXLEN ~ 851",
            "XTRIM capped MAXLEN ~ 850", "XTRIM capped MAXLEN ~ 0 LIMIT 250", "XTRIM capped MINID ~ 555",
            "XADD capped MAXLEN ~ 120 951 f v", "XLEN capped", "XTRIM capped MAXLEN ~ 0", "XADD capped 951 f v",
        ];
        string[] fill = ["EVAL", "for i = 1, 950 do redis.call('XADD', KEYS[1], i, 'f', 'v') end", "1", "capped"];
        Assert.All(
            commands.Select(line => line.Split(' ')).Prepend(fill),
            command => Assert.Equal(theirs.Ask(command), ours.Ask(command)));
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void Commands_outside_the_generated_set_handle_a_stream(string bucket)
    {
        using var ours = new RawRedis(node.Port.Port);
        ours.Ask("KV.USE", bucket);
        Assert.Matches(@"^\d{13}-0$", ReplyTree.Of(ours.Ask("XADD", "log", "*", "f", "v")).Text);
        ours.Ask("SET", "label", "text");
        var scanned = new List<string>();
        var cursor = "0";
        do
        {
            var page = ReplyTree.Of(ours.Ask("SCAN", cursor, "TYPE", "stream", "MATCH", "l*", "COUNT", "1000")).Items;
            scanned.AddRange(page[1].Items.Select(key => key.Text));
            cursor = page[0].Text;
        }
        while (cursor != "0");
        Assert.Equal(["log"], scanned);
        Assert.StartsWith(":", ours.Ask("MEMORY", "USAGE", "log"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGTYPE", ours.Ask("KV.GET", "log"), StringComparison.Ordinal);
        Assert.All(["XGROUP", "XINFO"], name => Assert.NotEmpty(ReplyTree.Of(ours.Ask(name, "HELP")).Items));
        ours.Ask("MULTI");
        ours.Ask("XREAD", "BLOCK", "0", "STREAMS", "log", "$");
        Assert.Equal("*1\r\n*-1\r\n", ours.Ask("EXEC"));
    }

    private static string Ask(RawRedis redis, string[] command, int way, string protocol)
    {
        string[] keys = [.. command.Where(word => word.StartsWith('{'))];
        // Redis checks subcommands before it queues or calls them, and then words its errors differently.
        var isPlain = command[0] is "XGROUP" or "XINFO"
            && (command[1], command.Length) is not (("CREATE" or "SETID", >= 5) or ("STREAM", >= 3) or ("GROUPS", 3));
        switch (isPlain ? -1 : way)
        {
            case 0:
                var queued = redis.Ask("MULTI") + redis.Ask(command);
                var done = ReplyTree.Of(redis.Ask("EXEC"));
                return $"{queued.ReplaceLineEndings(" ")}{Normalized(done.Items.SingleOrDefault(done), command)}";
            // Lua orders the fields of a map arbitrarily.
            case 1 when protocol == "2" || !(command[0] == "XINFO" || (command[0] is "XREAD" or "XREADGROUP" && keys.Length > 1)):
                return Answer(["EVAL", Script, $"{keys.Length}", .. keys, protocol, .. command]);
            default:
                return Answer(command);
        }

        string Answer(string[] sent) => $"{Normalized(ReplyTree.Of(redis.Ask(sent)), command)}";
    }

    /// <summary>Rounds times to whole periods that no test outlasts, and removes <see cref="OtherFields"/>.</summary>
    private static ReplyTree Normalized(ReplyTree reply, string[] command)
    {
        var items = new List<ReplyTree>();
        for (var i = 0; i < reply.Items.Length; i++)
        {
            var item = reply.Items[i];
            var isIdle = command[0] is "XPENDING" or "XREADGROUP"
                ? i == 2
                : i > 0 && reply.Items[i - 1].Text is "idle" or "inactive";
            if (Array.Exists(OtherFields, name => item.Text.StartsWith(name, StringComparison.Ordinal))) i++;
            else if (item is { Type: ':', Text.Length: 13 }) items.Add(item with { Text = "time" });
            else if (item is { Type: ':', Text: not "-1" } && isIdle)
                items.Add(item with { Text = $"{long.Parse(item.Text, CultureInfo.InvariantCulture) / 100_000}" });
            else items.Add(Normalized(item, command));
        }
        // The order of claimed entries depends on the milliseconds in which they were delivered.
        if (command[0] == "XREADGROUP" && items is [{ Items: [_, _, { Type: ':' }, _] }, ..])
            items = [.. items.OrderBy(entry => $"{entry}", StringComparer.Ordinal)];
        return reply with { Items = [.. items] };
    }
}
