using System.Globalization;

namespace KvStore.Redis.Commands.Tests.Objects;

/// <summary>Compares bitmaps, HyperLogLogs and geospatial indexes with a real redis-server, and tests their limits.</summary>
[Trait("Run", "Release")]
public sealed class BitmapsCountsAndPlacesSpec : IAsyncLifetime, IDisposable
{
    private static readonly int Scale = TestLength.Of(1, 30);

    private readonly TestKeys _keys = new();
    private CommandContext _at = TestKeys.At(1000) with { MaxValueBytes = 1 << 20 };
    private RedisServer _server = null!;
    private RawRedis _redis = null!;

    public async Task InitializeAsync()
    {
        _server = await RedisServer.Start();
        _redis = new RawRedis(_server.Port);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        _redis.Dispose();
        _server.Dispose();
    }

    [Fact]
    public void Generated_commands_give_the_same_replies_and_values_as_Redis()
    {
        string[] forms =
            [.. GeneratedTypeCommands.BitmapForms, .. GeneratedTypeCommands.HyperLogLogForms, .. GeneratedTypeCommands.GeoForms];
        for (var seed = 0; seed < 60 * Scale; seed++)
        {
            var generated = new GeneratedTypeCommands(new Random(seed), $"{seed}", forms);
            foreach (var command in generated.Fill(isLarge: seed % 10 == 0)) Both(command);
            for (var i = 0; i < 100; i++) Both(generated.Next());
            foreach (var key in generated.Keys)
            {
                Both("GETRANGE", key, key[^2] == 'T' ? "0" : "16", "-1");
                Both("ZRANGE", key, "0", "-1", "WITHSCORES");
                Both("PEXPIRETIME", key);
            }
        }
    }

    [Fact]
    public void Fields_of_64_bits_overflow_as_in_Redis()
    {
        string[] numbers = ["0", "1", "-1", $"{long.MaxValue}", $"{long.MinValue}"];
        string[] types = ["i64", "u63"], modes = ["WRAP", "SAT", "FAIL"];
        foreach (var (type, mode) in types.SelectMany(_ => modes, ValueTuple.Create))
        {
            foreach (var (first, second) in numbers.SelectMany(_ => numbers, ValueTuple.Create))
                Both("BITFIELD", "k", "OVERFLOW", mode, "SET", type, "3", first, "INCRBY", type, "3", second, "GET", type, "3");
        }
    }

    [Fact]
    public void A_growing_HyperLogLog_has_the_bytes_and_the_counts_that_it_has_in_Redis()
    {
        var step = 1;
        for (var added = 0; added < 200_000 * Scale; added += step, step += 1 + step / 8)
        {
            string[] elements = [.. Enumerable.Range(added, step).Select(i => $"visitor:{i}")];
            Both(["PFADD", "all", .. elements]);
            Both(["PFADD", $"part{step % 2}", .. elements]);
            Both("DEL", "merged");
            Both("PFMERGE", "merged", "part0", "part1");
            Both("GET", "all");
            Both("GET", "merged");
            Assert.Equal(Both("PFCOUNT", "merged"), Both("PFCOUNT", "part0", "part1"));
            Assert.InRange(Number(Ours("PFCOUNT", "all")), 0.97 * (added + step) - 1, 1.03 * (added + step) + 1);
        }
    }

    [Theory]
    [InlineData(100)]
    [InlineData(10_000)]
    public void A_HyperLogLog_moves_to_Redis_and_back_with_its_cached_count(int count)
    {
        Ours(["PFADD", "k", .. Enumerable.Range(0, count).Select(i => $"{i}")]);
        _redis.Ask("SET", "k", Content(Ours("GET", "k")));
        var before = Number(Both("PFCOUNT", "k"));
        Ours("SET", "k", Content(_redis.Ask("GET", "k")));
        Ours(["PFADD", "k", .. Enumerable.Range(count, count).Select(i => $"{i}")]);
        _redis.Ask("SET", "k", Content(Ours("GET", "k")));
        Assert.InRange(Number(Both("PFCOUNT", "k")), 1.9 * before, 2.1 * before);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(5000)]
    public void A_damaged_HyperLogLog_is_counted_or_refused_as_in_Redis(int count)
    {
        var random = new Random(count);
        Ours(["PFADD", "whole", .. Enumerable.Range(0, count).Select(i => $"{i}")]);
        var whole = Content(Ours("GET", "whole"));
        for (var i = 0; i < 200 * Scale; i++)
        {
            var at = random.Next(i % 9 == 0 ? 0 : 16, i % 9 == 0 ? 5 : whole.Length);
            var noise = $"{(char)random.Next(256)}";
            Both("SET", "k", i % 7 == 0 ? whole[..at] : whole.Remove(at, 1).Insert(at, noise));
            var counted = Both("PFCOUNT", "k");
            Assert.Equal(counted[0], Ours("PFADD", "k", "a", "b")[0]);
        }
    }

    [Fact]
    public void Searches_anywhere_on_Earth_and_of_any_size_match_Redis()
    {
        var random = new Random(1);
        for (var round = 0; round < 100 * Scale; round++)
        {
            var spread = Math.Pow(10, random.Next(-3, 3));
            var longitude = round % 3 == 0 ? 180 * Sign() : random.Next(-180, 180);
            var latitude = round % 4 == 0 ? 85 * Sign() : random.Next(-85, 85);
            string[] Point() =>
            [
                Text(Math.IEEERemainder(longitude + spread * (random.NextDouble() - 0.5), 360)),
                Text(Math.Clamp(latitude + spread * (random.NextDouble() - 0.5), -85.05112878, 85.05112878)),
            ];
            string Length() => Text(spread * 100 * Math.Pow(4, 3 * random.NextDouble() - 2));

            Both("DEL", "k");
            Both(["GEOADD", "k", .. Enumerable.Range(0, 40).SelectMany(i => Point().Append($"{i}"))]);
            Both("GEOHASH", "k", "0", "1");
            Both("GEODIST", "k", "0", "1", "ft");
            for (var i = 0; i < 5; i++)
            {
                Both(["GEOSEARCH", "k", "FROMLONLAT", .. Point(), "BYRADIUS", Length(), "km", "WITHDIST", "WITHCOORD"]);
                Both("GEOSEARCH", "k", "FROMMEMBER", $"{i}", "BYBOX", Length(), Length(), "km", "WITHDIST");
            }
        }

        int Sign() => 2 * random.Next(2) - 1;
    }

    [Fact]
    public void A_search_reads_only_the_members_near_its_area()
    {
        Ours(["GEOADD", "k", .. Enumerable.Range(0, 10_000).SelectMany(i => new[] { $"{i % 100}", $"{i / 100 - 50}", $"{i}" })]);
        var invocation = TestKeys.Read("GEOSEARCH k FROMLONLAT 7 0 BYRADIUS 120 km".Split(' '));
        var work = new WorkBudget();
        Assert.True(CommandTable.TryParse(invocation, out var command, out _));
        var found = ((KeyCommand)command).Run(_keys["k"], _at with { Work = work }).Answer;
        Assert.Equal(5, Assert.IsType<Reply.List>(found).Items.Count);
        Assert.InRange(work.Steps, 1, 100 * (WorkBudget.Pass + WorkBudget.Search));
    }

    [Theory]
    [InlineData("SETBIT k 800 0")]
    [InlineData("SETBIT k 4294967295 1")]
    [InlineData("BITFIELD k SET u8 0 1 INCRBY u8 793 1")]
    [InlineData("BITOP NOT k large")]
    [InlineData("PFMERGE k large")]
    public void A_value_above_the_size_limit_is_refused(string command)
    {
        Ours(["PFADD", "large", .. Enumerable.Range(0, 100).Select(i => $"{i}")]);
        _at = _at with { MaxValueBytes = 100 };
        Assert.Contains("the limit is 100", Ours(command.Split(' ')), StringComparison.Ordinal);
        Assert.False(_keys["k"].Exists);
        Assert.Equal(":0\r\n", Ours("SETBIT", "k", "799", "1"));
    }

    [Theory]
    [InlineData("BITOP XOR result", "bits")]
    [InlineData("PFCOUNT", "none")]
    public void A_command_on_too_many_keys_exceeds_the_work_budget(string command, string key)
    {
        Ours("SETBIT", "bits", "8000000", "1");
        Assert.Equal(Resp.Of(WorkBudget.OverBudget), Ours([.. command.Split(' '), .. Enumerable.Repeat(key, 30_000)]));
    }

    private string Ours(params string[] command) => Resp.Of(_keys.Run(TestKeys.Read(command), _at));

    private string Both(params string[] command)
    {
        // TestKeys has one form of nil.
        var theirs = _redis.Ask(command).Replace("*-1\r\n", "$-1\r\n", StringComparison.Ordinal);
        var ours = Ours(command);
        if (theirs != ours)
            Assert.Fail($"{string.Join(' ', command.Take(30))}\n  Redis: {Resp.Shown(theirs)}\n  here:  {Resp.Shown(ours)}");
        return ours;
    }

    private static string Text(double number) => number.ToString("R", CultureInfo.InvariantCulture);

    private static double Number(string reply) => double.Parse(reply[1..^2], CultureInfo.InvariantCulture);

    private static string Content(string bulk) => bulk[(bulk.IndexOf('\n') + 1)..^2];
}
