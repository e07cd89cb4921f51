using System.Globalization;
using System.Text;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Tests.Objects;

/// <summary>
/// Tests the aspects of the type commands that a comparison with redis-server does not cover: randomness, cursors, cluster
/// versions and limits.
/// </summary>
public sealed class MembersSpec
{
    private readonly TestKeys _keys = new();
    private CommandContext _at = TestKeys.At(1000) with { Cursors = new MemberCursors() };

    [Fact]
    public void Reads_and_errors_change_no_key()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var generated = new GeneratedTypeCommands(new Random(seed), $"{seed}");
            foreach (var command in generated.Fill(isLarge: false).Concat(Enumerable.Range(0, 100).Select(_ => generated.Next())))
            {
                var before = generated.Keys.Select(key => _keys[key]).ToList();
                if (Run(command) is Reply.Error || CommandTable.Find(command[0])!.Has(CommandFlags.Reads))
                    Assert.Equal(before, generated.Keys.Select(key => _keys[key]));
            }
        }
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Numbers_of_any_size_are_added_and_printed_as_by_redis_server()
    {
        using var server = await RedisServer.Start();
        using var redis = new RawRedis(server.Port);
        var random = new Random(1);
        for (var i = 0; i < 3000; i++)
        {
            var number = $"{random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(62)}1e"
                + $"{random.Next(-30, 10) * (i % 9 == 0 ? 11 : 1)}";
            string[] command = i % 2 == 0 ? ["INCRBYFLOAT", $"n{i / 8}", number] : ["ZINCRBY", $"z{i / 8}", number, "m"];
            Assert.Equal((number, redis.Ask(command)), (number, Resp.Of(Run(command))));
        }
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Scores_of_any_magnitude_are_printed_as_by_redis_server()
    {
        using var server = await RedisServer.Start();
        using var redis = new RawRedis(server.Port);
        var random = new Random(1);
        var scores = Enumerable.Range(0, 20_000).Select(_ => BitConverter.Int64BitsToDouble(random.NextInt64()))
            .Concat(Enumerable.Range(-1074, 2098).Select(power => Math.ScaleB(-1, power)))
            .Concat(Enumerable.Range(-30, 60).SelectMany(power => new[] { 1, 15, 1234567 }.Select(n => n * Math.Pow(10, power))))
            .Where(double.IsFinite).Select(score => score.ToString("R", CultureInfo.InvariantCulture));
        foreach (var some in scores.Chunk(100))
        {
            string[][] commands = [["ZADD", "z", .. some.SelectMany(score => new[] { score, score })], ["ZPOPMIN", "z", "100"]];
            Assert.All(commands, command => Assert.Equal(redis.Ask(command), Resp.Of(Run(command))));
        }
    }

    [Theory]
    [InlineData("SRANDMEMBER k", 1)]
    [InlineData("SRANDMEMBER k 3", 3)]
    [InlineData("SRANDMEMBER k -3", 3)]
    [InlineData("SPOP k", 1)]
    [InlineData("SPOP k 3", 3)]
    public void Every_member_is_drawn_with_equal_probability(string command, int count)
    {
        var drawn = new List<string>();
        for (var i = 0; i < 2000; i++)
        {
            Run(["SADD", "k", .. Names(10)]);
            var some = Texts(Run(command.Split(' ')));
            if (!command.Contains('-')) Assert.Equal(count, some.Distinct().Count());
            Assert.Equal(command[1] == 'P' ? Names(10).Except(some) : Names(10), Texts(Run("SMEMBERS", "k")));
            drawn.AddRange(some);
        }
        Assert.All(Names(10), name => Assert.InRange(drawn.Count(one => one == name), 150 * count, 250 * count));
    }

    [Fact]
    public void The_commands_of_one_transaction_and_its_scripts_draw_different_members()
    {
        Run(["SADD", "k", .. Names(5000)]);
        var script = TestKeys.Read(
            "EVAL", "return {redis.call('srandmember', KEYS[1]), redis.call('srandmember', KEYS[1])}", "1", "k");
        var alone = TestKeys.Read("SRANDMEMBER", "k");
        Assert.Equal(6, Texts(_keys.Run(Transaction.Of([], [script, script, alone, alone]), _at)).Distinct().Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_scan_meets_every_member_that_stays_while_others_come_and_go(bool changesNode)
    {
        Run(["SADD", "k", .. Names(3000)]);
        var random = new Random(1);
        var stayed = Names(3000).ToHashSet();
        var met = new List<string>();
        var cursor = "0";
        var pages = 0;
        do
        {
            var page = Texts(Run("SSCAN", "k", cursor, "COUNT", "20"));
            Assert.InRange(page.Count, 1, 21);
            Assert.InRange(long.Parse(cursor = page[0], CultureInfo.InvariantCulture), 0, (1L << 53) - 1);
            met.AddRange(page[1..]);
            string[] gone = [page[^1], $"{random.Next(3000):D5}", .. Texts(Run("KV.MEMBERS", "k", "1", page[^1])).Skip(4)];
            Run(["SREM", "k", .. gone]);
            stayed.ExceptWith(gone);
            Run("SADD", "k", $"{random.Next(3000):D5}+");
            if (++pages == 50 && changesNode) _at = _at with { Cursors = new MemberCursors() };
        }
        while (cursor != "0");
        Assert.Empty(stayed.Except(met));
        Assert.Equal(changesNode, met.Count > met.Distinct().Count());
    }

    [Fact]
    public void Raw_pages_continue_after_a_name_and_end_at_a_mebibyte()
    {
        Run("HSET", "k", "", "0", "a", "1", "b", "2");
        Run("PEXPIREAT", "k", "5000");
        Assert.Equal(["hash", ":5000", ":3", ":1", "", "0"], Texts(Run("KV.MEMBERS", "k", "1")));
        Assert.Equal(["hash", ":5000", ":3", ":0", "a", "1", "b", "2"], Texts(Run("KV.MEMBERS", "k", "9", "")));
        Assert.Equal(Reply.None, Run("KV.MEMBERS", "none", "1"));
        Run(["RPUSH", "long", .. Enumerable.Repeat(new string('x', 992), 2000)]);
        Assert.Equal(4 + 2 * 1024, Texts(Run("KV.MEMBERS", "long", "2000")).Count);
    }

    [Theory]
    [InlineData("LTRIM k 2 -3", 2, 9996)]
    [InlineData("LTRIM k 5000 5003", 5000, 4)]
    [InlineData("ZREMRANGEBYRANK k 0 -5", 9996, 4)]
    [InlineData("ZREMRANGEBYSCORE k 4 +inf", 0, 4)]
    public void Trimming_writes_only_the_smaller_side_and_keeps_the_expiry(string command, int first, int count)
    {
        Run(
            command[0] == 'L'
                ? ["RPUSH", "k", .. Names(10_000)]
                : ["ZADD", "k", .. Names(10_000).SelectMany(name => new[] { name, name })]);
        Run("PEXPIREAT", "k", "5000");
        var before = _keys["k"].Members!.TouchedBytes;
        Run(command.Split(' '));
        Assert.InRange(_keys["k"].Members!.TouchedBytes - (count > 4 ? before : 0), 1, 200);
        Assert.Equal(Names(first + count).Skip(first), Texts(Run($"{command[0]}RANGE", "k", "0", "-1")));
        Assert.Equal(5000, _keys["k"].ExpiresAt);
    }

    [Theory]
    [InlineData("SRANDMEMBER k -9223372036854775807", "use HSCAN, SSCAN or ZSCAN")]
    [InlineData("SRANDMEMBER k -20000", "use HSCAN, SSCAN or ZSCAN")]
    [InlineData("SADD k a LONG", "the value has 1001 bytes")]
    [InlineData("HINCRBYFLOAT new LONG 1", "the value has 1001 bytes")]
    [InlineData("SETRANGE new 9223372036854775807 x", "the limit is 1000")]
    [InlineData("LCS text text", "the limit for LCS")]
    [InlineData("SORT k BY w* STORE new", "BY option of SORT denied in Cluster mode")]
    [InlineData("SORT k ALPHA GET w* STORE new", "GET option of SORT denied in Cluster mode")]
    [InlineData("KV.PUT k v VERSION 1", "WRONGTYPE")]
    [InlineData("KV.DEL k VERSION 1", "WRONGTYPE")]
    [InlineData("KV.WRITEIF k 0 0 v", "WRONGTYPE")]
    public void A_refused_command_says_why_and_changes_nothing(string command, string why)
    {
        Run("SADD", "k", new string('x', 1000));
        var before = _keys["k"];
        _keys["text"] = KeyValue.Value(new byte[10_001]);
        Assert.Contains(
            why, Resp.Of(Run(command.Replace("LONG", new string('x', 1001), StringComparison.Ordinal).Split(' '))),
            StringComparison.Ordinal);
        Assert.Equal((before, KeyValue.Nothing), (_keys["k"], _keys["new"]));
    }

    [Fact]
    public void Work_on_members_counts_against_the_limits_of_scripts_and_transactions()
    {
        Run(["RPUSH", "k", .. Enumerable.Repeat(new string('x', 1000), 1000)]);
        var script = Run(
            "EVAL", "redis.call('lpop', KEYS[1]) for i = 1, 2000 do redis.pcall('lpos', KEYS[1], 'y') end", "1", "k");
        Assert.Contains("ran too long", Resp.Of(script), StringComparison.Ordinal);
        var transaction = Transaction.Of(
            [], [TestKeys.Read("LPOP", "k"), .. Enumerable.Repeat(TestKeys.Read("LPOS", "k", "y"), 2000)]);
        Assert.StartsWith("-ERR that is too much work", Resp.Of(_keys.Run(transaction, _at)), StringComparison.Ordinal);
        Assert.Equal(1000, _keys["k"].Members!.Count);
    }

    private Reply Run(params string[] command) => _keys.Run(TestKeys.Read(command), _at = _at with { Random = _at.Random + 1 });

    private static IEnumerable<string> Names(int count) => Enumerable.Range(0, count).Select(i => $"{i:D5}");

    private static List<string> Texts(Reply answer) => answer switch
    {
        Reply.Marked marked => Texts(marked.Plain),
        Reply.List list => [.. list.Items.SelectMany(Texts)],
        Reply.Bytes bytes => [Encoding.Latin1.GetString(bytes.Value.Span)],
        _ => [Resp.Shown(Resp.Of(answer))],
    };
}
