namespace KvStore.Listeners.Tests.Redis.Announcements;

/// <summary>
/// The same generated commands from several clients to a real redis-server and to a node. After each step the same clients must
/// be blocked, and the others must have the same replies.
/// </summary>
public sealed class GeneratedBlockingSpec(RespNode node) : IClassFixture<RespNode>
{
    private const int Clients = 5, Steps = 60;

    private static readonly int Seeds = TestLength.Of(4, 150);

    /// <summary>L, Z and X are keys of a type. D is a list beside L0 that nobody waits for. N is a new number.</summary>
    private static readonly string[] Waits =
    [
        "BLPOP L 0", "BRPOP L L 0", "BLPOP L L L 1000", "BLMPOP 0 2 L L RIGHT COUNT 2", "BLMOVE L0 D LEFT RIGHT 0",
        "BRPOPLPUSH L0 D 0", "BZPOPMIN Z Z 0", "BZPOPMAX Z 0", "BZMPOP 0 2 Z Z MIN COUNT 2", "XREAD BLOCK 0 STREAMS X $",
        "XREAD COUNT 1 BLOCK 0 STREAMS X0 X1 $ $", "XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS X >",
        "XREADGROUP GROUP h d BLOCK 0 NOACK STREAMS X0 X1 > >", "XREADGROUP GROUP g c BLOCK 0 STREAMS X 0",
    ];

    private static readonly string[] Others =
    [
        "RPUSH L N", "LPUSH L N", "RPUSH L N N N", "LPOP L", "DEL L", "ZADD Z N N", "ZADD Z N N N N N N", "XADD X N f v",
        "XADD X N f v", "XREAD STREAMS X1 X0 0 0", "LRANGE D 0 -1", "BLPOP Z X 0.001", "BZPOPMIN X 0", "BLPOP L -1", "BRPOP L x",
        "BLMPOP 0 0 L LEFT", "BZMPOP inf 1 Z MAX", "BLMOVE L0 D UP LEFT x", "XREADGROUP GROUP none c BLOCK 0 STREAMS X >",
        "XREAD BLOCK 1 STREAMS X $", "BLPOP none 0.001", "BLMOVE {}none {}other LEFT LEFT 0.001",
    ];

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default", "2", 0)]
    [InlineData("default", "3", 1000)]
    [InlineData(RespNode.Strong, "2", 2000)]
    [InlineData(RespNode.Strong, "3", 3000)]
    public async Task Blocked_clients_are_served_as_by_redis_server(string bucket, string protocol, int firstSeed)
    {
        // Redis checks timeouts at this frequency.
        using var server = await RedisServer.Start("--hz", "500");
        foreach (var seed in Enumerable.Range(firstSeed, Seeds))
        {
            using Side theirs = new(server.Port, protocol, bucket: null), ours = new(node.Port.Port, protocol, bucket);
            var random = new Random(seed);
            var blocked = new HashSet<int>();
            var number = 0;
            var log = $"seed {seed}";
            // Readers of two streams have their own group, because Redis requeues one that it has woken in vain.
            foreach (var group in (string[])["X0 g", "X1 g", "X0 h", "X1 h"]) Run($"XGROUP CREATE {group} $ MKSTREAM", client: 0);
            for (var step = 0; step < Steps; step++)
            {
                var client = random.Next(Clients);
                if (client == 0 || blocked.Contains(client)) Run(random.GetItems(Others, 1)[0], client: 0);
                else Run(random.GetItems(Waits, 1)[0], client);
            }

            void Run(string form, int client)
            {
                var line = string.Join(' ', form.Split(' ').Select(Word));
                log += $"\n{client}: {line}";
                theirs.Start(client, line);
                ours[client].Send(line.Split(' '));
                if (client > 0 && theirs.IsBlocked(client))
                    Assert.True(
                        blocked.Add(client) && SpinWait.SpinUntil(() => ours.IsBlocked(client), RedisLines.Patience), log);
                else Compare(client);
                foreach (var served in blocked.Where(other => !theirs.IsBlocked(other)).ToList()) Compare(served);
            }

            void Compare(int client)
            {
                var expected = ReplyOf(theirs[client]);
                var found = ReplyOf(ours[client]);
                Assert.True(expected == found, $"{log}\nclient {client}: {expected} in redis-server, {found} here");
                blocked.Remove(client);
            }

            // With an odd seed, only the keys of a move are colocated.
            string Word(string word) => word switch
            {
                "L" or "Z" or "X" => Word($"{word}{random.Next(2)}"),
                "L0" or "D" => $"{{{seed}}}{word}",
                ['L' or 'Z' or 'X', '0' or '1'] => seed % 2 == 0 ? $"{{{seed}}}{word}" : $"{seed}{word}",
                ['{', '}', .. var name] => $"{{{seed}}}{name}",
                "N" => $"{++number}",
                _ => word,
            };
        }
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("2")]
    [InlineData("3")]
    public async Task Changes_of_type_moves_and_transactions_affect_blocked_clients_as_in_redis_server(string protocol)
    {
        using var server = await RedisServer.Start();
        Assert.Equal(
            Run(new Side(server.Port, protocol, bucket: null)), Run(new Side(node.Port.Port, protocol, RespNode.Together)));

        static List<string> Run(Side side)
        {
            using var _ = side;
            var main = side[0];
            var replies = new List<string>();
            Say("FLUSHDB", "MULTI", "BLPOP a 0", "BLMOVE a b LEFT LEFT 0", "BZPOPMIN a 0", "BLMPOP 0 1 a LEFT", "EXEC");
            replies.Add(main.Ask("EVAL", "return {redis.call('BLPOP', KEYS[1], 0)}", "1", "a"));
            Wait(["BLMOVE a b LEFT LEFT 0", "BRPOPLPUSH b c 0", "BLPOP c 0"], "RPUSH a chain");
            Wait(["BLPOP a 0"], "SET a text", "DEL a", "ZADD a 1 m", "DEL a", "RPUSH b renamed", "RENAME b a");
            Wait(["BLPOP a 0"], "MULTI", "RPUSH a gone", "DEL a", "EXEC", "RPUSH a stays");
            Wait(["BLMOVE a b LEFT LEFT 0", "BLPOP a 0"], "SET b text", "RPUSH a kept");
            Wait(["XREAD BLOCK 0 STREAMS s $", "XREAD BLOCK 0 STREAMS s +"], "SET s text", "DEL s", "XADD s 1 f v");
            foreach (var end in new[] { "DEL s", "XGROUP DESTROY s g", "FLUSHDB", "SET s text" })
            {
                Say("XGROUP CREATE s g $ MKSTREAM");
                Wait(["XREADGROUP GROUP g c BLOCK 0 STREAMS s >", "XREADGROUP GROUP g d BLOCK 0 STREAMS s >"], end);
            }
            return replies;

            void Say(params string[] lines) => replies.AddRange(lines.Select(main.Say));

            void Wait(string[] waits, params string[] lines)
            {
                foreach (var (index, wait) in waits.Index()) side[index + 1].Block(main, wait);
                Say(lines);
                replies.AddRange(waits.Select((_, index) => side[index + 1].Next()));
            }
        }
    }

    [Fact]
    public void A_client_that_has_left_or_was_unblocked_takes_nothing()
    {
        using var side = new Side(node.Port.Port, "2", "default");
        foreach (var client in new[] { 1, 2, 3 }) side[client].Block(side[0], "BRPOP left 0");
        side[1].Dispose();
        Assert.True(SpinWait.SpinUntil(() => !side.IsBlocked(1), RedisLines.Patience));
        Assert.Equal((":1", "_*"), (side[0].Say($"CLIENT UNBLOCK {side.IdOf(2)}"), side[2].Next()));
        Assert.Equal((":1", "*[$left $x]"), (side[0].Say("LPUSH left x"), side[3].Next()));
    }

    [Fact]
    public async Task No_element_is_lost_to_a_timeout()
    {
        using var side = new Side(node.Port.Port, "2", "default");
        var left = 300;
        var popped = new System.Collections.Concurrent.ConcurrentBag<string>();
        var workers = Enumerable.Range(1, 3).Select(client => Task.Factory.StartNew(
            () =>
            {
                while (Volatile.Read(ref left) > 0)
                {
                    var reply = side[client].Say("BRPOP race:a race:b 0.001");
                    if (reply is not "_*") popped.Add(reply);
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)).ToArray();
        for (; left > 0; Interlocked.Decrement(ref left)) side[0].Say($"LPUSH race:b {left}");
        await Task.WhenAll(workers);
        Assert.Equal($":{300 - popped.Distinct().Count()}", side[0].Say("LLEN race:b"));
    }

    private static string ReplyOf(RawRedis client)
    {
        try
        {
            return client.Next();
        }
        catch (IOException problem)
        {
            return $"no reply ({problem.Message})";
        }
    }

    /// <summary>The connections to one server.</summary>
    private sealed class Side : IDisposable
    {
        private readonly RawRedis[] _clients;
        private readonly string[] _ids;

        public Side(int port, string protocol, string? bucket)
        {
            _clients = [.. Enumerable.Range(0, Clients + 1).Select(_ => new RawRedis(port))];
            foreach (var client in _clients)
            {
                client.Ask("HELLO", protocol);
                if (bucket is not null) client.Ask("KV.USE", bucket);
            }
            _ids = Array.ConvertAll(_clients, client => client.Say("CLIENT ID")[1..]);
        }

        private RawRedis Observer => _clients[^1];

        public RawRedis this[int client] => _clients[client];

        public string IdOf(int client) => _ids[client];

        public bool IsBlocked(int client) => Observer.IsBlocked(_ids[client]);

        /// <summary>Returns when redis-server has run the command, which it reads together with the PING before it.</summary>
        public void Start(int client, string line)
        {
            _clients[client].SendTogether(["PING"], line.Split(' '));
            Assert.Equal("+PONG", _clients[client].Next());
        }

        public void Dispose() => Array.ForEach(_clients, client => client.Dispose());
    }
}
