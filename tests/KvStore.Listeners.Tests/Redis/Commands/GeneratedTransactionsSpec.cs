namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>
/// Sends the same generated transactions, valid and invalid, to a real redis-server and to a node. The replies must be
/// byte-identical.
/// </summary>
public sealed class GeneratedTransactionsSpec(RespNode node) : IClassFixture<RespNode>
{
    private static readonly int Transactions = TestLength.Of(700, 10_000);

    /// <summary>K stands for a key, V for a value.</summary>
    private static readonly string[] Usual =
    [
        "GET K", "SET K V", "SET K V NX", "SET K V XX GET", "SET K V KEEPTTL", "SET K V PXAT 99999999999999", "SET K V EX",
        "SETNX K V", "GETSET K V", "GETDEL K", "INCR K", "DECRBY K V", "APPEND K V", "STRLEN K", "DEL K", "DEL K K", "EXISTS K K",
        "MGET K K K", "MSET K V K V", "MSET K V K", "MSETNX K V K V", "RENAME K K", "RENAMENX K K", "COPY K K",
        "COPY K K REPLACE", "PEXPIREAT K 88888888888888", "EXPIRE K -1", "PERSIST K", "PEXPIRETIME K", "TYPE K", "PING", "ECHO V",
        "SELECT 0",
    ];

    private static readonly string[] Odd =
        ["MULTI", "EXEC", "DISCARD", "UNWATCH", "WATCH K", "WATCH", "GET", "DANCE K", "MULTI V"];

    private static readonly string[] Values = ["0", "7", "-3", "abc", "9223372036854775807"];

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default", "2")]
    [InlineData("default", "3", 3)]
    [InlineData(RespNode.Together, "3")]
    [InlineData(RespNode.Strong, "2")]
    public async Task Generated_transactions_give_the_same_replies_as_redis_server(string bucket, string protocol, int tags = 1)
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        theirs.Ask("HELLO", protocol);
        ours.Ask("HELLO", protocol);
        Assert.Equal("+OK\r\n", ours.Ask("KV.USE", bucket));
        for (var seed = 0; seed < Transactions; seed++)
        {
            var random = new Random(seed);
            string[][] commands = [.. Lines(random).Select(line => Fill(line, random, $"{tags}-{seed / 10}", tags))];
            var expected = Ask(theirs, commands);
            var found = Ask(ours, commands);
            Assert.True(
                expected == found,
                $"seed {seed}: {string.Join("; ", commands.Select(command => string.Join(' ', command)))}\n{expected}\n{found}");
        }
    }

    private static string[] Fill(string line, Random random, string prefix, int tags)
    {
        var words = line.Split(' ');
        var common = random.Next(tags);
        var acceptsAnyKeys = words[0] is "DEL" or "EXISTS" or "MGET" or "MSET";
        return Array.ConvertAll(words, word => word switch
        {
            "K" => $"{{{prefix}-{(acceptsAnyKeys ? random.Next(tags) : common)}}}{random.Next(3)}",
            "V" => Values[random.Next(Values.Length)],
            _ => word,
        });
    }

    private static string[] Lines(Random random)
    {
        return [.. Enumerable.Repeat("WATCH K", random.Next(3)), .. Some(2), "MULTI", .. Some(6), "EXEC", "MGET K K"];

        IEnumerable<string> Some(int most) =>
            Enumerable.Range(0, random.Next(most + 1)).Select(_ => random.GetItems(random.Next(15) == 0 ? Odd : Usual, 1)[0]);
    }

    private static string Ask(RawRedis redis, string[][] commands)
    {
        foreach (var command in commands) redis.Send(command);
        return string.Concat(commands.Select(_ => redis.Receive())).ReplaceLineEndings(" ");
    }
}
