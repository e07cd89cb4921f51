using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Scripts;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Tests scripts and functions, over real connections to a full node.</summary>
public sealed class ScriptsSpec(RespNode node) : IClassFixture<RespNode>, IDisposable
{
    private const string Add = "return redis.call('incrby', KEYS[1], ARGV[1])", Head = "#!lua name=one¶",
        Body = $"function(KEYS, ARGV) {Add} end";

    /// <summary>One command per line, with | between its words and ¶ for a line break.</summary>
    private static readonly string Talk = $$$"""
        FLUSHDB
        SCRIPT|FLUSH|async
        EVALSHA|{{{DigestOf(Add)}}}|1|k|1
        SCRIPT|LOAD|{{{Add}}}
        SCRIPT|LOAD|return (
        SCRIPT|EXISTS|{{{DigestOf(Add)}}}|{{{DigestOf("return (")}}}
        EVALSHA|{{{DigestOf(Add).ToUpperInvariant()}}}|1|k|2
        EVALSHA_RO|{{{DigestOf(Add)}}}|1|k|2
        EVAL_RO|return redis.call('get', KEYS[1])|1|k
        EVAL_RO|#!lua¶return 1|0
        EVAL|return 1|-1
        EVAL|return 1|x
        EVAL|return 1|2|k
        EVAL|redis.setresp(3) return {true, false, {double=1.5}, {map={a=1}}, {set={b=1}}, {err='x'}, {verbatim_string={format='txt', string='v'}} }|1|k
        EVAL|return {true, false, {double=1.5}}|0
        SCRIPT|KILL
        SCRIPT|LOAD
        SCRIPT|FLUSH|x
        SCRIPT|nope
        FUNCTION|FLUSH
        FCALL|add|0
        FUNCTION|LOAD|return 1
        FUNCTION|LOAD|#!lua¶
        FUNCTION|LOAD|#!lua name=a-b¶
        FUNCTION|LOAD|#!js name=a¶
        FUNCTION|LOAD|{{{Head}}}return 1
        FUNCTION|LOAD|{{{Head}}}return (
        FUNCTION|LOAD|{{{Head}}}redis.register_function{function_name='add', callback={{{Body}}}, flags={'x'}}
        FUNCTION|LOAD|{{{Head}}}redis.register_function('add', {{{Body}}})
        FUNCTION|LOAD|{{{Head}}}redis.register_function('other', {{{Body}}})
        FUNCTION|LOAD|#!lua name=two¶redis.register_function('add', {{{Body}}})
        FUNCTION|LIST|WITHCODE
        FLUSHDB
        FCALL|ADD|1|k|3
        FCALL|add|1|k|x
        FCALL|add|x
        FCALL|add|1
        FCALL_RO|add|1|k|3
        KEYS|*
        MULTI
        FCALL|add|1|k|1
        EVALSHA|{{{DigestOf(Add)}}}|1|k|2
        EVALSHA|{{{DigestOf("none")}}}|1|k
        EVAL|return 7|0
        EXEC
        FUNCTION|LOAD|REPLACE|{{{Head}}}redis.register_function{function_name='add', callback={{{Body}}}, flags={'no-writes'}, description='adds'}
        FCALL|add|1|k|3
        FUNCTION|LIST|LIBRARYNAME|O*
        FUNCTION|LIST|LIBRARYNAME|x*
        FUNCTION|LIST|x
        FUNCTION|STATS
        FUNCTION|DELETE|one
        FUNCTION|DELETE|one
        FCALL|add|1|k|3
        """;

    private readonly RawRedis _redis = new(node.Port.Port);

    public void Dispose() => _redis.Dispose();

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("2")]
    [InlineData("3")]
    public async Task The_commands_are_answered_as_by_redis_server(string protocol)
    {
        using var server = await RedisServer.Start();
        using var real = new RawRedis(server.Port);
        real.Ask("HELLO", protocol);
        _redis.Ask("HELLO", protocol);
        Assert.All(Talk.Split('\n').Select(line => line.Replace('¶', '\n').Split('|')), command =>
            Assert.Equal(real.Ask(command), _redis.Ask(command)));
    }

    [Fact]
    public void A_script_runs_over_two_tags() =>
        Assert.Equal(":1\r\n", _redis.Ask("EVAL", "return redis.call('MSETNX', KEYS[1], 1, KEYS[2], 2)", "2", "{a}k", "{b}k"));

    [Fact]
    public void A_script_is_known_to_the_commands_that_were_sent_right_behind_it()
    {
        _redis.Ask("SCRIPT", "FLUSH");
        for (var i = 0; i < 20; i++) _redis.Send("INCR", "busy");
        _redis.Send("EVAL", Add, "1", "busy", "1");
        _redis.Send("EVALSHA", DigestOf(Add), "1", "idle", "1");
        Assert.Equal([":21\r\n", ":1\r\n"], Enumerable.Range(0, 22).Select(_ => _redis.Receive()).ToList()[20..]);
    }

    [Fact]
    public void A_full_node_forgets_the_script_that_was_used_longest_ago()
    {
        static string Large(int number) => $"--{number}".PadRight(ScriptLimits.SourceBytes);
        for (var i = 0; i < 130; i++)
        {
            _redis.Ask("SCRIPT", "LOAD", Add);
            _redis.Ask("SCRIPT", "LOAD", Large(i));
        }
        Assert.Equal(
            "*3\r\n:1\r\n:0\r\n:1\r\n", _redis.Ask("SCRIPT", "EXISTS", DigestOf(Add), DigestOf(Large(0)), DigestOf(Large(129))));
    }

    [Fact]
    public void Libraries_that_are_loaded_at_once_are_all_there_and_come_back_from_a_dump()
    {
        _redis.Ask("FUNCTION", "FLUSH");
        var clients = Enumerable.Range(0, 6).Select(_ => new RawRedis(node.Port.Port)).ToList();
        foreach (var (i, client) in clients.Index()) client.Send("FUNCTION", "LOAD", Library(i));
        Assert.All(clients, (client, i) => Assert.Equal($"$2\r\nl{i}\r\n", client.Receive()));
        clients.ForEach(client => client.Dispose());

        var dump = _redis.Ask("FUNCTION", "DUMP").Split("\r\n", 2)[1][..^2];
        Assert.Contains("already exists", _redis.Ask("FUNCTION", "RESTORE", dump), StringComparison.Ordinal);
        Assert.Contains("Nothing was changed", _redis.Ask("FUNCTION", "RESTORE", dump[..^3], "FLUSH"), StringComparison.Ordinal);
        Assert.Equal(["+OK\r\n", "*0\r\n"], [_redis.Ask("FUNCTION", "FLUSH"), _redis.Ask("FUNCTION", "LIST")]);
        Assert.Equal("+OK\r\n", _redis.Ask("FUNCTION", "RESTORE", dump));
        Assert.All([0, 0, 1, 2, 3, 4, 5], i => Assert.Equal($":{i + 1}\r\n", _redis.Ask("FCALL", $"f{i}", "0")));
    }

    [Fact]
    public async Task Libraries_that_a_client_of_an_earlier_release_overwrote_are_repaired_by_a_flush()
    {
        _redis.Ask("FUNCTION", "LOAD", Library(9));
        foreach (var key in new[] { Key.Of("libraries"), Key.Of("digest") })
        {
            var damage = new Invocation("SET", [key.Memory, "x"u8.ToArray()]);
            await node.Spaces.Gateway.RunInternal(new BucketKey(FunctionBucket.Name, key), damage, default);
        }
        Assert.Contains("Send FUNCTION FLUSH", _redis.Ask("FCALL", "f9", "0"), StringComparison.Ordinal);
        Assert.Equal(["+OK\r\n", "*0\r\n"], [_redis.Ask("FUNCTION", "FLUSH"), _redis.Ask("FUNCTION", "LIST")]);
    }

    /// <summary>The library's variable is reset on each call.</summary>
    private static string Library(int i) =>
        $"#!lua name=l{i}\nlocal n = {i} redis.register_function('f{i}', function() n = n + 1 return n end)";

    private static string DigestOf(string script) => ScriptSource.DigestOf(Encoding.ASCII.GetBytes(script));
}
