using System.Globalization;
using KvStore.Core.Calls;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Tests transactions and multi-key commands, over real connections to a full node.</summary>
public sealed class TransactionsSpec(RespNode node) : IClassFixture<RespNode>, IDisposable
{
    private readonly RawRedis _redis = new(node.Port.Port);

    public void Dispose() => _redis.Dispose();

    [Fact]
    public void A_command_combines_keys_of_two_tags_in_a_transaction_and_alone()
    {
        Assert.Equal("*2 +OK +OK", Last("MULTI; SET {one}a 1; RENAME {one}a {two}a; EXEC"));
        Assert.Equal([":0", "*2 $-1 $1 1"], Ask("MSETNX {one}a 1 {two}a 2; MGET {one}a {two}a"));
    }

    [Fact]
    public void A_move_between_partitions_checks_both_types()
    {
        Assert.Equal(["$-1", ":3", "$1 c", "$1 a"],
            Ask("RPOPLPUSH from to; RPUSH from a b c; RPOPLPUSH from to; LMOVE from to LEFT RIGHT"));
        Assert.StartsWith("-WRONGTYPE", Last("SET text x; LMOVE from text LEFT LEFT"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGTYPE", Last("BLMOVE text to LEFT LEFT 0"), StringComparison.Ordinal);
        Assert.Equal(["*1 $1 b", "*2 $1 c $1 a"], Ask("LRANGE from 0 -1; LRANGE to 0 -1"));
    }

    [Fact]
    public async Task Clients_that_move_between_partitions_take_each_element_once()
    {
        var workers = SideBySide((redis, client) =>
        {
            for (var i = 0; i < 10; i++)
                Assert.StartsWith("$", Ask(redis, $"BLMOVE jobs taken{client % 2} LEFT RIGHT 0")[0], StringComparison.Ordinal);
        });
        for (var i = 0; i < 40; i += 4) Ask($"RPUSH jobs {i} {i + 1} {i + 2} {i + 3}");
        await workers;

        var taken = Ask("LRANGE taken0 0 -1; LRANGE taken1 0 -1").SelectMany(list => list.Split(' '))
            .Where(word => char.IsDigit(word[0]));
        Assert.Equal(Enumerable.Range(0, 40), taken.Select(int.Parse).Order());
    }

    [Fact]
    public void A_watched_key_in_another_partition_aborts_the_transaction()
    {
        Assert.Equal("*-1", Last("WATCH {two}w; SET {two}w 1; MULTI; SET {one}w 1; SET {three}w 1; EXEC"));
        Assert.Equal("*2 :0 +OK", Last("WATCH {two}w; MULTI; EXISTS {one}w {three}w; SET {one}w 1; EXEC"));
    }

    [Fact]
    [Trait("Run", "Release")]
    public void A_part_that_exceeds_a_limit_stops_all_parts()
    {
        var appends = string.Concat(Enumerable.Repeat("SETRANGE {two}big 999999 x; ", 300));
        foreach (var tag in new[] { "one", "three", "four", "five" })
        {
            Assert.Contains(
                "nothing was changed", Last($"MULTI; SET {{{tag}}}small 1; {appends}EXEC"), StringComparison.Ordinal);
            Assert.Equal(":0", Last($"EXISTS {{{tag}}}small {{two}}big"));
        }
    }

    [Fact]
    public async Task Transfers_between_partitions_keep_their_sum_in_every_transactional_read() =>
        await SideBySide((redis, client) =>
    {
        for (var i = 0; i < 25; i++)
        {
            Ask(redis, $"MULTI; INCRBY account{(client + i) % 3} 5; DECRBY account{(client + i + 1) % 3} 5; EXEC");
            var balances = Ask(
                redis, "MULTI; INCRBY account0 0; INCRBY account1 0; INCRBY account2 0; EXEC")[^1].Split(" :")[1..];
            Assert.Equal((3, 0), (balances.Length, balances.Sum(int.Parse)));
        }
    });

    [Fact]
    public void Multi_key_commands_outside_transactions_accept_keys_with_different_tags() => Assert.Equal(
        ["+OK", "*2 $1 1 $1 2", ":2", ":2"],
        Ask("MSET {one}b 1 {two}b 2; MGET {one}b {two}b; EXISTS {one}b {two}b; DEL {one}b {two}b"));

    [Fact]
    public void A_bucket_that_keeps_its_keys_together_accepts_any_keys_in_a_transaction() =>
        Assert.Equal(
            "*3 +OK +OK $1 1", Last($"KV.USE {RespNode.Together}; MULTI; SET left 1; RENAME left right; GET right; EXEC"));

    [Fact]
    public void In_a_strong_bucket_a_transaction_is_one_change_of_each_key()
    {
        Assert.Equal("*2 :1 :2", Last($"KV.USE {RespNode.Strong}; WATCH n; MULTI; INCR n; INCR n; EXEC"));
        Assert.Equal("*4 $5 value $1 2 $7 version :1", Last("KV.GET n"));
        Assert.Equal("*-1", Last("WATCH n; SET n 2; MULTI; DEL n; EXEC"));
        Assert.Equal("*2 :3 :1", Last("MULTI; INCR n; INCR {n}2; EXEC"));
        Assert.Equal("*-1", Last("WATCH {n}2; INCR {n}2; MULTI; DEL n; EXEC"));
        Assert.Equal("*2 :4 :1", Last("MULTI; INCR n; INCR {other}n; EXEC"));
        Assert.Equal("$1 4", Last("GET n"));
    }

    [Theory]
    [InlineData("SWAPDB 0 1")]
    [InlineData("FLUSHDB")]
    [InlineData("KEYS *")]
    [InlineData("SELECT 1")]
    [InlineData("KV.USE default")]
    [InlineData("KV.PUT spoiled 1")]
    public void After_a_refused_command_nothing_of_the_transaction_runs(string refused)
    {
        var replies = Ask($"MULTI; INCR spoiled; {refused}; INCR spoiled; EXEC; EXISTS spoiled");
        Assert.Equal(["+OK", "+QUEUED", "-ERR", "+QUEUED", "-EXECABORT", ":0"], replies.Select(reply => reply.Split(' ')[0]));
    }

    [Fact]
    public void After_a_WATCH_that_failed_nothing_runs() =>
        Assert.Equal(["*-1", ":0"], Ask($"WATCH {new string('k', 3000)}; MULTI; INCR blind; EXEC; EXISTS blind")[^2..]);

    [Fact]
    public void Beyond_the_key_limit_MSETNX_is_refused_and_EXISTS_runs_key_by_key()
    {
        string[] keys = [.. Enumerable.Range(0, BatchLimits.MaxKeys + 1).Select(key => $"{{many}}{key}")];
        Assert.StartsWith("-ERR at most 4096 keys", Last($"MSETNX {string.Join(" v ", keys)} v"), StringComparison.Ordinal);
        Assert.Equal(":1", Last($"MSETNX {string.Join(" v ", keys[1..])} v"));
        Assert.Equal(":4096", Last($"EXISTS {string.Join(' ', keys)}"));
    }

    [Theory]
    [InlineData("COPY {big} {big}#", 17, "-ERR an atomic operation can read at most")]
    [InlineData("COPY {big} {big}0 REPLACE", 257, "-ERR the commands together make values")]
    [InlineData("GET {big}", 17, "-ERR the replies together have more than")]
    public void A_transaction_that_writes_or_answers_too_much_changes_nothing(string command, int times, string error)
    {
        Assert.Equal("+OK", Last($"SET {{big}} {new string('v', 1 << 20)}"));
        var many = string.Join(
            "; ", Enumerable.Range(0, times).Select(i => command.Replace("#", $"{i}", StringComparison.Ordinal)));
        Assert.StartsWith(error, Last($"MULTI; INCR {{big}}count; {many}; EXEC"), StringComparison.Ordinal);
        Assert.Equal(":0", Last("EXISTS {big}count {big}0"));
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public async Task Clients_that_count_by_WATCH_lose_no_increment(string bucket)
    {
        Last($"KV.USE {bucket}; SET watched 0");
        await SideBySide((redis, _) =>
        {
            for (var done = 0; done < 25;)
            {
                var seen = int.Parse(
                    Ask(redis, $"KV.USE {bucket}; WATCH watched; GET watched")[^1].Split(' ')[1], CultureInfo.InvariantCulture);
                var end = Ask(redis, $"MULTI; SET watched {seen + 1}; EXEC")[^1];
                Assert.Contains(end, (string[])["*1 +OK", "*-1"]);
                if (end != "*-1") done++;
            }
        });
        Assert.Equal("$3 100", Last("GET watched"));
    }

    [Fact]
    public Task No_client_sees_half_of_an_MSET_in_whichever_order_its_keys_are_named() => SideBySide((redis, client) =>
    {
        for (var i = 0; i < 100; i++)
        {
            var seen = Ask(
                redis,
                $"MSET {{pair}}{client % 2} {client}-{i} {{pair}}{1 - client % 2} {client}-{i}; MGET {{pair}}0 {{pair}}1")[^1]
                .Split(' ');
            Assert.Equal(seen[2], seen[4]);
        }
    });

    /// <summary>Sends all commands before reading any reply.</summary>
    private static string[] Ask(RawRedis redis, string commands)
    {
        var each = commands.Split("; ");
        foreach (var command in each) redis.Send(command.Split(' '));
        return [.. each.Select(_ => redis.Receive().ReplaceLineEndings(" ").TrimEnd())];
    }

    private string[] Ask(string commands) => Ask(_redis, commands);

    private string Last(string commands) => Ask(commands)[^1];

    private Task SideBySide(Action<RawRedis, int> client) =>
        Task.WhenAll(Enumerable.Range(0, 4).Select(number => Task.Factory.StartNew(() =>
        {
            using var redis = new RawRedis(node.Port.Port);
            client(redis, number);
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
}
