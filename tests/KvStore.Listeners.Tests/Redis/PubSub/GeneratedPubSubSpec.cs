using KvStore.Listeners.Tests.Redis.Commands;

namespace KvStore.Listeners.Tests.Redis.PubSub;

/// <summary>
/// Sends the same generated commands from several clients to a real redis-server and to a node. Each client must receive the same
/// replies and messages.
/// </summary>
public sealed class GeneratedPubSubSpec(RespNode node) : IClassFixture<RespNode>
{
    private const int Clients = 3;

    private static readonly int Steps = TestLength.Of(1200, 50_000);

    /// <summary>C stands for a channel, P for a pattern, and a semicolon separates pipelined commands.</summary>
    private static readonly string[] Lines =
    [
        "SUBSCRIBE C", "SUBSCRIBE C C", "PSUBSCRIBE P", "SSUBSCRIBE C", "UNSUBSCRIBE", "UNSUBSCRIBE C C", "PUNSUBSCRIBE",
        "PUNSUBSCRIBE P", "SUNSUBSCRIBE", "SUNSUBSCRIBE C", "PUBLISH C one", "PUBLISH C one;PUBLISH C two", "SPUBLISH C three",
        "PUBSUB CHANNELS", "PUBSUB CHANNELS P", "PUBSUB NUMSUB C C", "PUBSUB NUMPAT", "PUBSUB SHARDCHANNELS",
        "PUBSUB SHARDNUMSUB C", "PING", "PING x", "GET C", "RESET", "RESET;HELLO H", "CLIENT GETNAME", "SUBSCRIBE", "PUBLISH C",
        "SUBSCRIBE C;PUBLISH C own;UNSUBSCRIBE C;PUBLISH C late", "MULTI;SET C 1;PUBLISH C four;SPUBLISH C five;EXEC",
        "MULTI;PUBLISH C never;DISCARD", "MULTI;PUBLISH C never;GET;EXEC", "WATCH C;MSET a 1 ab 1 b 1;MULTI;PUBLISH C never;EXEC",
    ];

    private static readonly string[] Channels = ["a", "ab", "b"], Patterns = ["a*", "?", "[ab]b"];

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("2")]
    [InlineData("3")]
    public async Task Generated_commands_give_the_same_replies_and_messages_as_redis_server(string protocol)
    {
        using var server = await RedisServer.Start();
        using Side theirs = new(server.Port, protocol), ours = new(node.Port.Port, protocol);
        var random = new Random(protocol[0]);
        for (var step = 0; step < Steps; step++)
        {
            var client = random.Next(Clients);
            var line = Lines[random.Next(Lines.Length)];
            string[][] commands = [.. line.Split(';').Select(command => command.Split(' ').Select(word => word switch
            {
                "C" => Channels[random.Next(Channels.Length)],
                "P" => Patterns[random.Next(Patterns.Length)],
                "H" => protocol,
                _ => word,
            }).ToArray())];
            var expected = theirs.Run(client, commands);
            var found = ours.Run(client, commands);
            Assert.True(expected == found, $"step {step}, client {client}: {line}\n{expected}\n{found}");
        }
    }

    private sealed class Side(int port, string protocol) : IDisposable
    {
        private readonly RawRedis[] _clients = [.. Enumerable.Range(0, Clients).Select(_ => Connect(port, protocol))];

        /// <summary>Returns all that the clients receive because of some commands.</summary>
        public string Run(int client, string[][] commands)
        {
            foreach (var command in commands) _clients[client].Send(command);
            var hasNoOrder = commands[0] is [_] or ["PUBSUB", "CHANNELS" or "SHARDCHANNELS", ..];
            return string.Join(" | ", Enumerable.Range(client, Clients).Select(i => Drain(_clients[i % Clients], hasNoOrder)));
        }

        public void Dispose()
        {
            foreach (var client in _clients)
            {
                // The next test shares the node, and closing alone ends the subscriptions only later.
                client.Ask("RESET");
                client.Dispose();
            }
        }

        private static RawRedis Connect(int port, string protocol)
        {
            var client = new RawRedis(port);
            client.Ask("HELLO", protocol);
            client.Ask("DEL", "a", "ab", "b");
            return client;
        }

        /// <summary>Redis has no order among a message's patterns, nor among the names of a listing.</summary>
        private static string Drain(RawRedis client, bool hasNoOrder)
        {
            // A node answers PING without waiting for earlier commands, and so before their messages. SELECT waits.
            client.Send("SELECT", "0");
            client.Send("PING", "end");
            var replies = new List<string>();
            var patternMessages = new List<string>();
            while (client.Receive() is var reply && !reply.EndsWith("$3\r\nend\r\n", StringComparison.Ordinal))
            {
                if (reply.Contains("standalone", StringComparison.Ordinal)) continue;
                if (reply.Contains("pmessage", StringComparison.Ordinal)) patternMessages.Add(reply);
                else if (!hasNoOrder || ReplyTree.Of(reply) is not { Items.Length: > 0 } list) replies.Add(reply);
                else replies.AddRange(list.Items.Select(item => $"{list.Type}{item}"));
            }
            if (hasNoOrder) replies.Sort(StringComparer.Ordinal);
            return string.Concat(replies.Concat(patternMessages.Order(StringComparer.Ordinal))).ReplaceLineEndings(" ");
        }
    }
}
