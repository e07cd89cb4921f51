using System.Text;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Tests.Dumps;

/// <summary>Streams and expiries of fields on their way to and from a real redis-server, in payloads and in files.</summary>
public sealed class RdbWriterSpec : IDisposable
{
    private static readonly CommandContext At = new(Now: 1000, Random: 1, MaxValueBytes: 1 << 22);

    private static readonly int Seeds = TestLength.Of(30, 600);

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-rdb-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Run", "Release")]
    public async Task An_addition_that_Redis_has_recorded_is_recognized_after_a_restore()
    {
        using var source = await RedisServer.Start();
        using var redis = new RawRedis(source.Port);
        var keys = new TestKeys();
        redis.Ask("XADD", "s", "1-1", "f", "v");
        redis.Ask("XCFGSET", "s", "IDMP-DURATION", "5000", "IDMP-MAXSIZE", "7");
        var first = redis.Ask("XADD", "s", "IDMP", "producer", "message", "*", "f", "v");

        Ask(keys, "RESTORE", "s", "0", Content(redis.Ask("DUMP", "s")));

        Assert.Equal(first, Ask(keys, "XADD", "s", "IDMP", "producer", "message", "*", "f", "v"));
        var info = Ask(keys, "XINFO", "STREAM", "s");
        Assert.Matches(@"idmp-duration\s+:5000\s+\S+\s+idmp-maxsize\s+:7\s[\s\S]*iids-added\s+:1\s", info);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Keys_of_Redis_return_to_it_unchanged()
    {
        using var source = await RedisServer.Start("--sanitize-dump-payload", "yes");
        using var redis = new RawRedis(source.Port);
        using var rdb = new RdbWriter(() => new Scratch());
        var file = new List<byte>(rdb.Begin().ToArray());
        var keys = new TestKeys();
        for (var seed = 0; seed < Seeds; seed++)
        {
            var key = $"k{seed}";
            foreach (var command in seed % 3 == 0 ? Hash(key, new Random(seed)) : Stream(key, new Random(seed)))
                redis.Ask(command);
            Assert.Equal("+OK\r\n", Ask(keys, "RESTORE", key, "0", Content(redis.Ask("DUMP", key))));
            Assert.Equal("+OK\r\n", redis.Ask("RESTORE", "back", "0", Content(Ask(keys, "DUMP", key)), "REPLACE"));
            Assert.Equal(Describe(redis, key), Describe(redis, "back"));
            rdb.Add(keys[key].Type, keys[key].Members!.From(0));
            foreach (var chunk in rdb.Write(0, TestKeys.Bytes(key), keys[key].Type, default, 0)) file.AddRange(chunk.Span);
        }
        await File.WriteAllBytesAsync(Path.Combine(_folder, "dump.rdb"), [.. file, .. rdb.End().Span]);

        using var target = await RedisServer.Start("--dir", _folder, "--sanitize-dump-payload", "yes");
        using var loaded = new RawRedis(target.Port);
        Assert.All(Enumerable.Range(0, Seeds), seed => Assert.Equal(
            Describe(redis, $"k{seed}", hasActiveTimes: false), Describe(loaded, $"k{seed}", hasActiveTimes: false)));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_damaged_stream_is_refused_or_is_one_that_Redis_accepts()
    {
        using var server = await RedisServer.Start("--sanitize-dump-payload", "yes", "--rdbcompression", "no");
        using var redis = new RawRedis(server.Port);
        foreach (var command in "XADD k 1-1 f v|XADD k 2-1 g w|XGROUP CREATE k g 0|XREADGROUP GROUP g c STREAMS k >".Split('|'))
            redis.Ask(command.Split(' '));
        var whole = Encoding.Latin1.GetBytes(Content(redis.Ask("DUMP", "k")));
        var random = new Random(1);
        var refused = 0;
        for (var i = 0; i < 2000; i++)
        {
            var keys = new TestKeys();
            var bytes = whole[..^8];
            bytes[random.Next(bytes.Length - 2)] = (byte)random.Next(i % 2 == 0 ? 4 : 256);
            var payload = Encoding.Latin1.GetString([.. bytes, .. BitConverter.GetBytes(Crc64.Append(0, bytes))]);
            if (Ask(keys, "RESTORE", "k", "0", payload)[0] == '-') refused++;
            else Assert.Equal("+OK\r\n", redis.Ask("RESTORE", "k", "0", Content(Ask(keys, "DUMP", "k")), "REPLACE"));
        }
        Assert.InRange(refused, 500, 1900);
    }

    [Fact]
    public void A_merged_stream_is_spooled_in_ID_order_and_its_group_skips_no_entry()
    {
        var keys = new TestKeys();
        var isolated = At with { IsolatedWriter = 7 };
        for (var i = 1; i <= 200; i++)
        {
            keys.Run(TestKeys.Read("XADD", "k", $"{i}-*", "f", "v"), i % 2 == 0 ? isolated : At);
            if (i == 1) Ask(keys, "XGROUP", "CREATE", "k", "g", "0");
            if (i == 100) Ask(keys, "XREADGROUP", "GROUP", "g", "c", "STREAMS", "k", ">");
        }
        // An entry from the other side arrives behind the group's position.
        var merged = keys["k"].Members!.With(StreamEntry.Of(new StreamId(99, 9), [new byte[1], new byte[1]]).ToCell());
        using var entries = new MemberSpool(() => new Scratch(), blockBytes: 300);
        var spool = new StreamSpool(entries);
        foreach (var cell in merged.From(0)) spool.Add(cell);

        var expected = StreamContent.Of(merged);
        var spooled = spool.ToContent();
        Assert.Equal(expected.Entries.Select(entry => entry.Id), spooled.Entries.Select(entry => entry.Id));
        Assert.Equal(
            (201, new StreamId(99, 8), 100), (spooled.Length, spooled.Groups[0].LastId, spooled.Groups[0].Pending.Count));
    }

    [Fact]
    public void A_stream_that_changes_between_its_pages_stays_valid()
    {
        var keys = new TestKeys();
        foreach (var command in (string[])["XADD k 5-1 f v", "XGROUP CREATE k g 0", "XREADGROUP GROUP g late STREAMS k >"])
            Ask(keys, command.Split(' '));
        Assert.All([typeof(StreamItem.Counters), typeof(StreamItem.GroupConsumer), typeof(StreamItem.Group)], missed =>
        {
            using var entries = new MemberSpool(() => new Scratch());
            var spool = new StreamSpool(entries);
            var check = new StreamCheck();
            foreach (var cell in keys["k"].Members!.From(0).Where(cell => StreamItem.Of(cell)?.GetType() != missed))
                spool.Add(cell);
            Assert.All(StreamItem.AllOf(spool.ToContent()), item => Assert.Null(check.Add(item)));
        });
    }

    private static IEnumerable<string[]> Hash(string key, Random random) =>
        Enumerable.Range(0, random.GetItems([1, 5, 600], 1)[0]).SelectMany(i => new string[][]
        {
            ["HSET", key, $"{i}", Text(random)],
            [random.Next(3) == 0 ? "HTTL" : "HPEXPIREAT", key, $"{random.NextInt64(1L << 43, 1L << 46)}", "FIELDS", "1", $"{i}"],
        });

    private static IEnumerable<string[]> Stream(string key, Random random)
    {
        yield return ["XGROUP", "CREATE", key, "first", "0", "MKSTREAM"];
        var ids = new List<string> { "0-1" };
        for (ulong left = random.GetItems<ulong>([0, 5, 300], 1)[0], time = 0; left > 0; left--)
        {
            var group = Pick("first", "\0second", "");
            var consumer = Pick("a", "b", "");
            var any = ids[random.Next(ids.Count)];
            ids.Add($"{time += 1UL << random.Next(55)}-{ulong.MaxValue >> random.Next(64)}");
            string[] second = random.Next(4) == 0 ? ["f", "-12"] : [];
            yield return ["XADD", key, ids[^1], Pick("f", "f", "7"), Text(random), .. second];
            yield return random.Next(12) switch
            {
                0 => ["XDEL", key, any],
                1 => ["XGROUP", "CREATE", key, group, any],
                2 => ["XGROUP", "CREATECONSUMER", key, group, consumer],
                3 => ["XACK", key, group, any],
                4 => ["XCLAIM", key, group, consumer, "0", any],
                5 => ["XTRIM", key, "MAXLEN", "220"],
                _ => ["XREADGROUP", "GROUP", group, consumer, "COUNT", "1", "STREAMS", key, ">"],
            };
        }

        string Pick(params string[] words) => words[random.Next(words.Length)];
    }

    /// <summary>The lengths are those at which a listpack changes the encoding of a string or of its size.</summary>
    private static string Text(Random random) => new(
        'x', random.Next(10) > 0 ? random.Next(3) : random.GetItems([63, 64, 125, 126, 4095, 4096, 16377, 16378, 16379], 1)[0]);

    private static string Describe(RawRedis redis, string key, bool hasActiveTimes = true)
    {
        if (redis.Ask("TYPE", key) == "+hash\r\n")
        {
            string[] fields = ["600", .. Enumerable.Range(0, 600).Select(i => $"{i}")];
            return redis.Ask(["HMGET", key, .. fields[1..]]) + redis.Ask(["HPEXPIRETIME", key, "FIELDS", .. fields]);
        }
        var lines = redis.Ask("XINFO", "STREAM", key, "FULL", "COUNT", "0").Split("\r\n");
        var kept = lines.Where((_, i) => i == 0 || !(lines[i - 1].StartsWith("radix-tree", StringComparison.Ordinal)
            || (!hasActiveTimes && lines[i - 1] == "active-time")));
        return string.Join(' ', kept) + redis.Ask("XREVRANGE", key, "+", "-");
    }

    private static string Ask(TestKeys keys, params string[] command) => Resp.Of(keys.Run(TestKeys.Read(command), At));

    private static string Content(string bulk) => bulk[(bulk.IndexOf('\n') + 1)..^2];

    private sealed class Scratch : IScratchFile
    {
        private readonly List<byte> _bytes = [];

        public long Append(ReadOnlySpan<byte> bytes)
        {
            _bytes.AddRange(bytes);
            return _bytes.Count - bytes.Length;
        }

        public byte[] Read(long offset, int length) => [.. _bytes.GetRange((int)offset, length)];

        public void Dispose() => _bytes.Clear();
    }
}
