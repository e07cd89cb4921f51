namespace KvStore.Listeners.Tests.Redis.Announcements;

/// <summary>CLIENT TRACKING, beside a real redis-server where the two promise the same.</summary>
public sealed class TrackingSpec(RespNode node) : IClassFixture<RespNode>
{
    private static readonly int Seeds = TestLength.Of(6, 300);

    private static readonly string[] Modes =
        ["", " OPTIN", " OPTOUT", " BCAST PREFIX {T}a PREFIX {T}h", " BCAST NOLOOP PREFIX {T}"];

    private static readonly string[] Forms =
    [
        "GET K", "GET K", "MGET K K", "EXISTS K", "HGETALL {T}h", "HGET {T}h f", "STRLEN K", "SET K 1", "INCR K", "DEL K",
        "SETNX K 1", "HINCRBY {T}h f 1", "EXPIRE K 1000", "RENAME {T}a {T}b", "PING", "CLIENT CACHING YES;GET K;GET K",
        "CLIENT CACHING NO;GET K;GET K", "CLIENT CACHING YES;MULTI;GET K;GET K;EXEC", "MULTI;GET {T}a;INCR {T}b;EXEC",
    ];

    [Fact]
    [Trait("Run", "Release")]
    public async Task Generated_commands_cause_the_invalidations_that_they_cause_in_redis_server()
    {
        using var server = await RedisServer.Start();
        for (var seed = 0; seed < Seeds; seed++) Assert.Equal(Run(server.Port, seed), Run(node.Port.Port, seed));

        static List<string> Run(int port, int seed)
        {
            var random = new Random(seed);
            var log = new List<string>();
            using RawRedis one = Connect(port), other = Connect(port), writer = Connect(port);
            Say(one, $"CLIENT TRACKING ON{Modes[seed % Modes.Length]}");
            Say(other, $"CLIENT TRACKING ON{Modes[random.Next(Modes.Length)]}");
            for (var step = 0; step < 60; step++)
            {
                var client = random.GetItems([one, other, writer], 1)[0];
                var pushes = random.GetItems(Forms, 1)[0].Split(';').SelectMany(line => Say(client, line)).ToList();
                foreach (var tracking in new[] { one, other })
                {
                    // Redis may put several keys into one message.
                    log.Add(string.Join(' ', (tracking == client ? pushes : []).Concat(tracking.Exchange("PING").Pushes)
                        .SelectMany(push => push.Split(' ', '[', ']')).Where(word => word.Contains('{')).Order()));
                }
            }
            return log;

            List<string> Say(RawRedis client, string form)
            {
                var line = string.Join(' ', form.Split(' ').Select(word => word == "K" ? $"{{T}}{"abc"[random.Next(3)]}" : word));
                var (pushes, reply) = client.Exchange(line.Replace("{T}", $"{{{seed}}}", StringComparison.Ordinal));
                log.Add($"{seed}: {line} {reply}");
                return pushes;
            }
        }
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("2")]
    [InlineData("3")]
    public async Task The_subcommands_reply_as_in_redis_server(string protocol)
    {
        string[] lines =
        [
            "TRACKINGINFO", "GETREDIR", "CACHING yes", "TRACKING maybe", "TRACKING on prefix a", "TRACKING on redirect 999999",
            "TRACKING on redirect x", "TRACKING on redirect", "TRACKING on optin optout", "TRACKING on bcast optin",
            "TRACKING on bcast prefix a prefix ab", "TRACKING on bcast prefix b prefix a noloop", "TRACKINGINFO",
            "TRACKING on bcast prefix ab", "TRACKING on bcast", "TRACKINGINFO", "TRACKING on", "TRACKING off", "TRACKING off",
            "TRACKING on optin", "TRACKING on optout", "CACHING no", "CACHING x", "CACHING yes", "TRACKINGINFO", "GETREDIR",
            "TRACKING", "CACHING", "GETREDIR x",
        ];
        using var server = await RedisServer.Start();
        using RawRedis theirs = Connect(server.Port, protocol), ours = Connect(node.Port.Port, protocol);
        Assert.Equal(lines.Select(line => theirs.Say($"CLIENT {line}")), lines.Select(line => ours.Say($"CLIENT {line}")));
        Assert.Equal(("+RESET", ":-1"), (ours.Say("RESET"), ours.Say("CLIENT GETREDIR")));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Redirection_and_flush_work_as_in_redis_server()
    {
        using var server = await RedisServer.Start();
        Assert.Equal(Run(server.Port), Run(node.Port.Port));

        static List<string> Run(int port)
        {
            using RawRedis reader = Connect(port), target = Connect(port, "2"), writer = Connect(port);
            var id = target.Say("CLIENT ID")[1..];
            List<string> log = [target.Say("SUBSCRIBE __redis__:invalidate"), reader.Say($"CLIENT TRACKING ON REDIRECT {id}")];
            log.AddRange(reader.Say("GET r"), writer.Say("SET r 1"), target.Next(), reader.Say("EXISTS r"));
            log.Add(writer.Say("FLUSHDB"));
            // Redis sends this null in the protocol of the tracking connection, which its receiver does not speak.
            log.AddRange(target.Next().Replace("_$", "_", StringComparison.Ordinal), reader.Say("GET r"));
            log.AddRange(writer.Say($"CLIENT KILL ID {id}"), writer.Say("SET r 2"));
            log.Add(reader.Next().Replace(id, "ID", StringComparison.Ordinal));
            log.Add(reader.Say("CLIENT TRACKINGINFO").Replace($":{id} ", ":ID ", StringComparison.Ordinal));
            return log;
        }
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public async Task A_cache_that_races_with_a_writer_ends_with_the_last_value(string bucket)
    {
        using RawRedis reader = Connect(node.Port.Port), writer = Connect(node.Port.Port);
        Array.ForEach([reader, writer], client => client.Ask("KV.USE", bucket));
        reader.Say("CLIENT TRACKING ON");
        var writing = Task.Factory.StartNew(
            () => Enumerable.Range(0, 200).Count(_ => writer.Say("INCR raced")[0] == ':'), CancellationToken.None,
            TaskCreationOptions.LongRunning, TaskScheduler.Default);
        // An invalidation that is missed, or precedes its reply, leaves this loop waiting.
        while (reader.Say("GET raced") is var value && value != "$200")
        {
            Assert.NotEqual('>', value[0]);
            Assert.Equal(">[$invalidate *[$raced]]", reader.Next());
        }
        Assert.Equal(200, await writing);
    }

    [Theory]
    [InlineData("{a}declared", "{a}read", false)]
    [InlineData("declared", "elsewhere", false)]
    [InlineData("{b}declared", "{b}read", true)]
    public void The_keys_that_a_script_reads_without_declaring_them_are_tracked(string declared, string key, bool isInTransaction)
    {
        using RawRedis reader = Connect(node.Port.Port), writer = Connect(node.Port.Port);
        var script = $"EVAL return(redis.call('GET','{key}')) 1 {declared}";
        var invalidation = $">[$invalidate *[${key}]]";
        writer.Say($"SET {key} 1");
        reader.Say("CLIENT TRACKING ON");

        // The key could have changed between the first read and its registration.
        Assert.Equal([invalidation], PushesAfterScript());
        Assert.Empty(PushesAfterScript());
        writer.Say($"SET {key} 2");
        Assert.Equal([invalidation], reader.Exchange("PING").Pushes);

        List<string> PushesAfterScript()
        {
            string[] lines = isInTransaction ? ["MULTI", script, "EXEC"] : [script];
            Assert.Equal(isInTransaction ? "*[$1]" : "$1", Array.ConvertAll(lines, reader.Say)[^1]);
            return reader.Exchange("PING").Pushes;
        }
    }

    [Fact]
    public void With_NOLOOP_only_the_writes_of_others_invalidate()
    {
        using RawRedis client = Connect(node.Port.Port), other = Connect(node.Port.Port);
        foreach (var line in new[] { "CLIENT TRACKING ON NOLOOP", "GET own", "SET own 1", "INCR own", "PING" })
            Assert.Empty(client.Exchange(line).Pushes);
        other.Say("INCR own");
        Assert.Equal([">[$invalidate *[$own]]"], client.Exchange("PING").Pushes);
    }

    private static RawRedis Connect(int port, string protocol = "3")
    {
        var client = new RawRedis(port);
        client.Ask("HELLO", protocol);
        return client;
    }
}
