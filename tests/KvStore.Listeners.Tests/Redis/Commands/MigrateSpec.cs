using System.Text;
using KvStore.RedisDumps;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Tests the commands that MIGRATE sends, over a real connection to a full node.</summary>
public sealed class MigrateSpec(RespNode node) : IClassFixture<RespNode>, IDisposable
{
    private readonly RawRedis _ours = new(node.Port.Port);

    public void Dispose() => _ours.Dispose();

    [Theory]
    [InlineData("redis-6.2", "RESTORE")]
    [InlineData("redis-8.8", "RESTORE")]
    [InlineData("redis-8.8-cluster", "RESTORE-ASKING")]
    [InlineData("valkey-9.1", "RESTORE-ASKING")]
    public void Keys_of_current_servers_arrive_and_refused_ones_are_named(string server, string command)
    {
        var keys = new RedisDump(server).Keys.Where(key => key.Database == 0).ToList();
        foreach (var key in keys) _ours.Send(command, key.Name, "0", Encoding.Latin1.GetString(key.Payload), "REPLACE");
        foreach (var key in keys)
            Assert.StartsWith(key.IsRefused ? $"-ERR key '{key.Name}': " : "+OK", _ours.Receive(), StringComparison.Ordinal);
        Assert.Equal("$5\r\napple\r\n", _ours.Ask("GET", "string"));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_key_that_is_too_large_is_named_and_the_rest_of_the_batch_arrives()
    {
        using var server = await RedisServer.Start();
        using var redis = new RawRedis(server.Port);
        redis.Ask("CONFIG", "SET", "rdbcompression", "no");
        redis.Ask("MSET", "before", "1", "after", "2");
        redis.Ask("SETRANGE", "wide", $"{16 << 20}", "x");
        Assert.StartsWith(
            "-ERR Target instance replied with error: ERR key 'wide': The payload has",
            redis.Ask("MIGRATE", "127.0.0.1", $"{node.Port.Port}", "", "0", "60000", "KEYS", "before", "wide", "after"),
            StringComparison.Ordinal);
        Assert.Equal("*3\r\n$1\r\n1\r\n$-1\r\n$1\r\n2\r\n", _ours.Ask("MGET", "before", "wide", "after"));
        Assert.Equal("*1\r\n$4\r\nwide\r\n", redis.Ask("KEYS", "*"));
    }

    [Fact]
    public void An_error_fits_in_the_line_that_MIGRATE_reads()
    {
        var error = _ours.Ask("RESTORE", new string('\n', 3000), "0", "payload");
        Assert.StartsWith(@"-ERR key '\x0a\x0a", error, StringComparison.Ordinal);
        Assert.InRange(error.Length, 1, 1023);
    }

    [Fact]
    public void RESTORE_ASKING_runs_in_a_transaction_and_has_the_errors_of_Redis()
    {
        _ours.Ask("SET", "source", "v");
        var payload = ReplyTree.Of(_ours.Ask("DUMP", "source")).Text;
        Assert.Equal("-BUSYKEY Target key name already exists.\r\n", _ours.Ask("RESTORE-ASKING", "source", "0", payload));
        _ours.Ask("MULTI");
        _ours.Ask("RESTORE-ASKING", "copy", "0", payload);
        Assert.Equal("*1\r\n+OK\r\n", _ours.Ask("EXEC"));
    }
}
