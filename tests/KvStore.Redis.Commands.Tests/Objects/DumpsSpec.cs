using System.Text;

namespace KvStore.Redis.Commands.Tests.Objects;

/// <summary>DUMP and RESTORE between these commands and a real redis-server.</summary>
public sealed class DumpsSpec
{
    private static readonly CommandContext At = new(Now: 1000, Random: 1, MaxValueBytes: 1 << 20);

    /// <summary>A ziplist of Redis 6: "a", 5, and a negative number of each size, then "7".</summary>
    private const string ZipList = "2F" + "2F0000002B0000000800" + "000161" + "03F6" + "02FE80" + "03C00080" + "04F0000080"
        + "05D00000008006E00000000000000080" + "0A0137" + "FF";

    /// <summary>A hash of Redis 2.4: a=1, and b=xy with a byte of padding.</summary>
    private const string ZipMap = "0E" + "02" + "0161010031" + "01620201787900" + "FF";

    /// <summary>A sorted set of Redis 3: a=1.5, b=inf, c=-inf.</summary>
    private const string TextScores = "03" + "016103312E35" + "0162FE" + "0163FF";

    [Fact]
    [Trait("Run", "Release")]
    public async Task Each_restores_what_the_other_has_dumped_in_every_encoding()
    {
        using var server = await RedisServer.Start();
        using var redis = new RawRedis(server.Port);
        var kinds = new SortedSet<int>();
        for (var seed = 0; seed < 150; seed++)
        {
            var keys = new TestKeys();
            var fill = Fill(seed);
            redis.Ask("FLUSHDB");
            Assert.Equal(redis.Ask(fill), Ask(keys, fill));
            Assert.Equal(redis.Ask("OBJECT", "ENCODING", "k"), Ask(keys, "OBJECT", "ENCODING", "k"));
            var ours = Content(Ask(keys, "DUMP", "k"));
            Assert.Equal("+OK\r\n", redis.Ask("RESTORE", "back", "0", ours));
            foreach (var theirs in new[] { Content(redis.Ask("DUMP", "k")), Content(redis.Ask("DUMP", "back")) })
            {
                kinds.Add(theirs[0]);
                Assert.Equal(ours, Restored(theirs));
            }
        }
        Assert.Equal([0, 2, 4, 5, 11, 16, 17, 18, 20], kinds);
        string[] earlier = ["0A" + ZipList, "0C" + ZipList, "0D" + ZipList, "0E01" + ZipList, "09" + ZipMap, "03" + TextScores];
        foreach (var older in earlier.Select(hex => Sealed(Convert.FromHexString(hex))))
        {
            Assert.Equal("+OK\r\n", redis.Ask("RESTORE", "k", "0", older, "REPLACE"));
            Assert.Equal(Restored(Content(redis.Ask("DUMP", "k"))), Restored(older));
        }
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_damaged_payload_with_a_right_checksum_makes_a_valid_key_or_none()
    {
        using var server = await RedisServer.Start();
        using var redis = new RawRedis(server.Port);
        var random = new Random(1);
        var refused = 0;
        for (var seed = 0; seed < 100; seed++)
        {
            redis.Ask("FLUSHDB");
            redis.Ask(Fill(seed));
            var whole = Content(redis.Ask("DUMP", "k"))[..^10];
            for (var i = 0; i < 30 && whole.Length < 1000; i++)
            {
                var keys = new TestKeys();
                var bytes = Encoding.Latin1.GetBytes(whole);
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
                var isRefused = Ask(keys, "RESTORE", "k", "0", Sealed(bytes))[0] == '-';
                Assert.Equal(!isRefused, keys["k"].Exists);
                if (isRefused) refused++;
                else Assert.Equal("+OK\r\n", redis.Ask("RESTORE", "k", "0", Content(Ask(keys, "DUMP", "k")), "REPLACE"));
            }
        }
        Assert.InRange(refused, 100, 2900);
    }

    [Theory]
    [InlineData("00C301807FFFFFFF00", "-ERR The value has more than")]
    [InlineData("01807FFFFFFF0161", "-ERR Bad data format")]
    [InlineData("020201610161", "-ERR Bad data format")]
    [InlineData("0200", "-ERR Bad data format")]
    [InlineData("05010161000000000000F87F", "-ERR Bad data format")]
    [InlineData("1300", "-ERR Bad data format")]
    [InlineData("1D00", "-ERR RDB type 29 is not supported")]
    public void A_payload_with_an_excessive_length_or_no_object_is_refused(string hex, string error) =>
        Assert.StartsWith(
            error, Ask(new TestKeys(), "RESTORE", "k", "0", Sealed(Convert.FromHexString(hex))), StringComparison.Ordinal);

    [Theory]
    [InlineData("0", "REPLACE", ":-1")]
    [InlineData("5000", "REPLACE", ":6000")]
    [InlineData("5000", "ABSTTL", ":5000")]
    [InlineData("999", "ABSTTL", ":-2")]
    public void A_restored_key_has_the_expiry_that_is_asked_for(string time, string option, string expiry)
    {
        var keys = new TestKeys { ["k"] = KeyValue.Value(TestKeys.Bytes("v"), expiresAt: 2000) };
        Assert.Equal("+OK\r\n", Ask(keys, "RESTORE", "k", time, Content(Ask(keys, "DUMP", "k")), "REPLACE", option));
        Assert.Equal(expiry, Resp.Shown(Ask(keys, "PEXPIRETIME", "k")));
    }

    private static string[] Fill(int seed)
    {
        var random = new Random(seed);
        var count = random.GetItems([1, 5, 30, 200, 600], 1)[0];
        var variety = random.Next(1, 4);
        var words = Enumerable.Range(0, count).Select(i => random.Next(i < 30 ? variety : 1) switch
        {
            0 => $"{random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(seed % 64, 64)}",
            1 => new string((char)random.Next(256), random.Next(65)),
            _ => new string('x', random.GetItems([125, 126, 4095, 4096, 16377, 16378, 16384], 1)[0]),
        }).Distinct().ToList();
        return (seed % 5) switch
        {
            0 => ["SET", "k", words[0]],
            1 => ["RPUSH", "k", .. words],
            2 => ["SADD", "k", .. words],
            3 => ["HSET", "k", .. words.SelectMany(word => new[] { word, word })],
            _ => ["ZADD", "k", .. words.SelectMany((word, i) => new[] { i == 3 ? "-inf" : $"{random.Next(-99, 99)}e-1", word })],
        };
    }

    /// <summary>Restores a payload and returns our own dump of it, which is identical for identical content.</summary>
    private static string Restored(string payload)
    {
        var keys = new TestKeys();
        Assert.Equal("+OK\r\n", Ask(keys, "RESTORE", "k", "0", payload));
        return Content(Ask(keys, "DUMP", "k"));
    }

    private static string Sealed(byte[] body)
    {
        byte[] bytes = [.. body, 9, 0];
        var crc = 0UL;
        for (var bit = 0; bit < 8 * bytes.Length; bit++)
            crc = crc >> 1 ^ ((crc ^ (ulong)bytes[bit / 8] >> bit % 8) & 1) * 0x95AC9329AC4BC9B5;
        return Encoding.Latin1.GetString([.. bytes, .. BitConverter.GetBytes(crc)]);
    }

    private static string Ask(TestKeys keys, params string[] command) => Resp.Of(keys.Run(TestKeys.Read(command), At));

    private static string Content(string bulk) => bulk[(bulk.IndexOf('\n') + 1)..^2];
}
