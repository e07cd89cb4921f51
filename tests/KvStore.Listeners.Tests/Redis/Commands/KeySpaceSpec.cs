using KvStore.Listeners.Tests.Redis.Announcements;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Tests databases and the commands on all their keys, over a real connection to a full node.</summary>
public sealed class KeySpaceSpec : IClassFixture<RespNode>, IDisposable
{
    private readonly RawRedis _redis;

    public KeySpaceSpec(RespNode node)
    {
        _redis = new RawRedis(node.Port.Port);
        Assert.Equal("+OK", Last("FLUSHALL"));
    }

    public void Dispose() => _redis.Dispose();

    [Fact]
    public void Each_database_has_its_own_keys()
    {
        Assert.Equal("$-1", Last("SET k zero; SELECT 15; MSET k last other 1; SELECT 3; GET k"));
        Assert.Equal(["+OK", "*1 $1 k", ":1"], Ask("SET k three EX 900; KEYS *; DBSIZE"));
        Assert.Contains(" db=3 ", Last("CLIENT INFO"), StringComparison.Ordinal);
        Assert.Contains(" bucket=db3", Last($"CLIENT LIST ID {Last("CLIENT ID")[1..]}"), StringComparison.Ordinal);
        Assert.Contains("connection_bucket:db3", Last("INFO kvstore"), StringComparison.Ordinal);
        Assert.EndsWith(
            "db0:keys=1,expires=0,avg_ttl=0 db3:keys=1,expires=1,avg_ttl=0 db15:keys=2,expires=0,avg_ttl=0",
            _redis.Keyspace().ReplaceLineEndings(" ").TrimEnd(), StringComparison.Ordinal);
        Assert.Equal(["-ERR DB index is out of range", "$5 three", "+RESET", "$4 zero"], Ask("SELECT 16; GET k; RESET; GET k"));
        Assert.Equal("$5 three", Last("KV.USE db3; GET k"));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(16_384)]
    public void The_metadata_of_a_string_is_the_same_whether_or_not_its_value_is_read(int length)
    {
        var value = new string('x', length);
        Assert.Equal("+OK", Last($"SET k {value} EXAT 4000000000"));
        Assert.Equal(
            [$":{length}", ":1", "+string", ":4000000000", $"${length} {value}"],
            ((string[])["STRLEN", "EXISTS", "TYPE", "EXPIRETIME", "GET"]).Select(command => Last($"{command} k")));
        Assert.Equal("+OK", Last($"SET k {value} PXAT 5"));
        Assert.Equal(":0", Last("STRLEN k"));
    }

    [Fact]
    public void Listings_find_the_last_live_key_among_partitions_whose_keys_are_gone()
    {
        Ask(string.Join("; ", Enumerable.Range(0, 200).Select(i => $"SET gone{i} x PXAT 5")));
        Assert.Equal("+OK", Last("SET live x"));

        List<string> scanned = [];
        var cursor = "0";
        do
        {
            var words = Last($"SCAN {cursor}").Split(' ');
            cursor = words[2];
            scanned.AddRange(words.Skip(4).Where(word => !word.StartsWith('$')));
        }
        while (cursor != "0");

        Assert.Equal(["live"], scanned);
        Assert.Equal("*1 $4 live", Last("KEYS *"));
        Assert.Equal("$4 live", Last("RANDOMKEY"));
    }

    [Fact]
    public void FLUSHDB_empties_one_and_FLUSHALL_all_but_no_other_bucket()
    {
        Ask($"KV.USE {RespNode.Strong}; SET kept 1; KV.USE default; SET k 0; SELECT 1; SET k 1; SELECT 2; SET k 2");
        Assert.Equal(["+OK", "$-1", "+OK", "$1 1", "+OK", "$1 0"], Ask("FLUSHDB; GET k; SELECT 1; GET k; SELECT 0; GET k"));
        Assert.Equal("$1 1", Last("FLUSHDB; SET k 0; SELECT 1; GET k"));
        Assert.Equal(
            ["-ERR syntax error", "+OK", "$-1", "+OK", "$-1"], Ask("FLUSHALL NOW; FLUSHALL ASYNC; GET k; SELECT 0; GET k"));
        Assert.Equal("$1 1", Last($"KV.USE {RespNode.Strong}; SELECT 4; SELECT 0; GET kept"));
    }

    [Theory]
    [InlineData("KV.USE mistyped")]
    [InlineData("KV.USE two words")]
    public void No_command_uses_the_previous_bucket_after_KV_USE_has_failed(string use)
    {
        Ask("SET k kept");

        var replies = Ask($"{use}; FLUSHDB; SET k lost; GET k; DBSIZE; EVAL return 0; DEL k; PING");

        Assert.All(replies[1..^1], reply => Assert.StartsWith("-ERR the last KV.USE", reply, StringComparison.Ordinal));
        Assert.Equal("+PONG", replies[^1]);
        Assert.Equal("$4 kept", Last("KV.USE default; GET k"));
    }

    [Fact]
    public void A_transaction_or_script_stays_in_its_database()
    {
        Assert.Equal("*3 +OK +OK :1", Last("SELECT 3; MULTI; SELECT 3; SET {t}a 1; COPY {t}a {t}b DB 3; EXEC"));
        Assert.StartsWith("-EXECABORT", Last("MULTI; SELECT 0; SET {t}c 1; EXEC"), StringComparison.Ordinal);
        Assert.All(
            Ask("EVAL redis.call('copy',KEYS[1],KEYS[2],'db',0) 2 {t}a {t}c; EVAL redis.call('move',KEYS[1],1) 1 {t}a"),
            reply => Assert.Matches("^-ERR .*by itself", reply));
        Assert.StartsWith("-EXECABORT", Last("MULTI; MOVE {t}a 1; SET {t}c 1; EXEC"), StringComparison.Ordinal);
        Assert.Equal(":2", Last("DBSIZE"));
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void SCAN_finds_the_keys_of_a_type(string bucket)
    {
        Ask(
            $"KV.USE {bucket}; FLUSHDB; INCR string; HSET hash f v; RPUSH list e; SADD set m; ZADD zset 1 m; "
            + "SADD gone m; SREM gone m");
        Assert.All(["string", "hash", "list", "set", "zset"], type => Assert.Equal([type], Scan(type.ToUpperInvariant())));
        Assert.Empty(Scan("stream"));
        Ask("SET hash now-a-string");
        Assert.Empty(Scan("hash"));
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    [InlineData(RespNode.Together)]
    public void RANDOMKEY_can_return_every_key_and_no_other(string bucket)
    {
        Assert.Equal("$-1", Last($"KV.USE {bucket}; FLUSHDB; SET gone 1; DEL gone; RANDOMKEY"));
        Ask("SET a 1; HSET b f v; SET c 1");
        var seen = new SortedSet<string>(StringComparer.Ordinal);
        for (var draws = 0; draws < 500 && seen.Count < 3; draws++) seen.Add(Last("RANDOMKEY"));
        Assert.Equal(["$1 a", "$1 b", "$1 c"], seen);
    }

    [Fact]
    public void A_strong_object_may_be_larger_than_a_value_and_versioned_requests_do_not_treat_it_as_a_string()
    {
        var part = new string('v', 1_000_000);
        Assert.Equal(":1", Last($"KV.USE {RespNode.Strong}; HSET full a {part}; EXPIRE full 900"));
        Assert.Equal(":4", Last($"HSET full b {part} c {part} d {part} e {part}"));
        Assert.All(Ask("KV.GET full; KV.PUT full text; GET full"), reply =>
            Assert.StartsWith("-WRONGTYPE", reply, StringComparison.Ordinal));
        Assert.Equal("*3 +hash :5 :1", Last("WATCH full; MULTI; TYPE full; HLEN full; PERSIST full; EXEC"));
    }

    private List<string> Scan(string type)
    {
        var keys = new List<string>();
        var cursor = "0";
        do
        {
            var words = Last($"SCAN {cursor} TYPE {type}").Split(' ').Where(word => word[0] is not ('*' or '$')).ToList();
            cursor = words[0];
            keys.AddRange(words[1..]);
        }
        while (cursor != "0");
        return keys;
    }

    private string Last(string commands) => Ask(commands)[^1];

    private string[] Ask(string commands) =>
        [.. commands.Split("; ").Select(command => _redis.Ask(command.Split(' ')).ReplaceLineEndings(" ").TrimEnd())];
}
