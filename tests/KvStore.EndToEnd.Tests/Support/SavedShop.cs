namespace KvStore.EndToEnd;

/// <summary>Test keys of every kind that a restore must bring back, and of every kind that it must not.</summary>
internal static class SavedShop
{
    public const int ValueBytes = 100;

    private const string Library = "#!lua name=shop\nredis.register_function('greet', function() return 'hello' end)";
    private const string Binary = "\0\u00ff\r\n";
    private const long Far = 4_000_000_000_000;

    public static readonly int PlainKeys = TestLength.Of(2_000, 1_000_000);

    private static readonly int OfEachKind = TestLength.Of(10, 2_000);

    /// <summary>A paged list, which is restored in several parts.</summary>
    private static readonly string[] Queue = [.. Enumerable.Range(0, TestLength.Of(5_000, 200_000)).Select(i => $"{i % 97}")];

    private static readonly string[] WithObjects = ["default", "locks", "db3"];

    /// <summary>Keys with the same hash tag are written and read in one command.</summary>
    private static IEnumerable<string[]> Tagged => Enumerable.Range(0, PlainKeys).Select(i => $"{{{i / 50}}}:{i}").Chunk(50);

    public static async Task Fill(RealNode node)
    {
        await node.Api.Put("buckets/locks?policy=strong");
        await node.Api.Put("buckets/sessions?policy=lww&n=2&placement=together");
        await node.Api.Put("buckets/emptied?placement=key");
        await Do(
            node, ["SET", Binary, Binary], ["SET", "empty", ""], ["FUNCTION", "LOAD", Library], ["KV.USE", "sessions"],
            ["SET", "forever", "v"], ["KV.USE", "emptied"], ["SET", "before", "v"], ["FLUSHDB"], ["SET", "after", "v"]);
        await node.Api.Put("buckets/sessions?ttl=3600&r=1");
        await Do(node, [.. Queue.Chunk(1_000).Select(some => (string[])["RPUSH", "queue", .. some])]);
        await Each(node, WithObjects, (client, bucket) => Do(client,
            [
                ["KV.USE", bucket], ["HSET", "hash", Binary, "v", "gone", "v"], ["HDEL", "hash", "gone"],
                ["PEXPIREAT", "hash", $"{Far}"], ["LPUSH", "list", "b", "a", "a"], ["SADD", "set", "m"],
                ["ZADD", "zset", "1.5", "a", "-inf", "b"], ["INCRBY", "counter", "41"],
            ]));
        await Each(node, Tagged, (client, keys) =>
            Expect(client, "+OK", ["MSET", .. keys.SelectMany(key => new[] { key, ValueOf(key) })]));
        await Each(node, Enumerable.Range(0, OfEachKind), (client, i) => Do(client,
        [
            ["KV.USE", "default"], ["KV.PUT", $"cart:{i}", "tea"], ["KV.PUT", $"cart:{i}", "milk", "PXAT", $"{Far + i}"],
            ["SET", $"deleted:{i}", "v"], ["DEL", $"deleted:{i}"], ["SET", $"expired:{i}", "v", "PX", "1"],
            ["KV.USE", "locks"], .. Enumerable.Repeat<string[]>(["SET", $"door:{i}", "anna", "PXAT", $"{Far + i}"], 1 + i % 3),
            ["SET", $"deleted:{i}", "v"], ["DEL", $"deleted:{i}"],
        ]));
    }

    public static async Task AssertIsAt(RealNode node)
    {
        Assert.Equal([$"[${string.Join(", $", Queue)}]"], await Do(node, ["LRANGE", "queue", "0", "-1"]));
        await Each(node, WithObjects, async (client, bucket) => Assert.Equal(
            ["+OK", $"[${Binary}, $v]", $":{Far}", "[$a, $a, $b]", "[$m]", "[$b, $-inf, $a, $1.5]", ":42"],
            await Do(client,
                [
                    ["KV.USE", bucket], ["HGETALL", "hash"], ["PEXPIRETIME", "hash"], ["LRANGE", "list", "0", "-1"],
                    ["SMEMBERS", "set"], ["ZRANGE", "zset", "0", "-1", "WITHSCORES"], ["INCR", "counter"],
                ])));
        await Each(node, Tagged, async (client, keys) =>
            await Expect(client, $"[${string.Join(", $", keys.Select(ValueOf))}]", ["MGET", .. keys]));
        await Each(node, Enumerable.Range(0, OfEachKind), async (client, i) =>
        {
            await client.Ask("KV.USE", "default");
            Assert.Equal("[$tea, $milk]", $"{(await client.Ask("KV.GET", $"cart:{i}", "R", "3"))["siblings"]}");
            await Expect(client, $":{Far + i}", "PEXPIRETIME", $"cart:{i}");
            await Expect(client, ":0", "EXISTS", $"deleted:{i}", $"expired:{i}");
            await client.Ask("KV.USE", "locks");
            await Expect(client, $"[$value, $anna, $version, :{1 + i % 3}]", "KV.GET", $"door:{i}");
            await Expect(client, $":{Far + i}", "PEXPIRETIME", $"door:{i}");
            await Expect(client, "[$value, $, $version, :2]", "KV.GET", $"deleted:{i}");
        });
        Assert.Equal(
            [$"${Binary}", ":1", "$hello", "+OK", ":-1", "+OK", "[$after]"],
            await Do(
                node, ["GET", Binary], ["EXISTS", "empty"], ["FCALL", "greet", "0"], ["KV.USE", "sessions"], ["TTL", "forever"],
                ["KV.USE", "emptied"], ["KEYS", "*"]));
    }

    /// <summary>Runs the commands and returns the replies; fails on any error.</summary>
    public static async Task<List<string>> Do(RealNode node, params string[][] commands)
    {
        using var client = await RespClient.Connect(node.Ports.Resp);
        return await Do(client, commands);
    }

    private static async Task<List<string>> Do(RespClient client, string[][] commands)
    {
        var replies = new List<string>();
        foreach (var command in commands) replies.Add($"{await client.Ask(command)}");
        Assert.DoesNotContain(replies, reply => reply.StartsWith('-'));
        return replies;
    }

    private static string ValueOf(string key) => key.PadRight(ValueBytes, '.');

    private static async Task Expect(RespClient client, string reply, params string[] command) =>
        Assert.Equal(reply, $"{await client.Ask(command)}");

    private static Task Each<T>(RealNode node, IEnumerable<T> items, Func<RespClient, T, Task> ask) =>
        Parallel.ForEachAsync(items.Chunk(20), new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (some, _) =>
        {
            using var client = await RespClient.Connect(node.Ports.Resp);
            foreach (var item in some) await ask(client, item);
        });
}
