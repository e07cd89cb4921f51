using System.Diagnostics;
using KvStore.TestSupport.Processes;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>A real redis-cli fetches an RDB file from a node, and a real redis-server loads it.</summary>
public sealed class SyncSpec(RespNode node) : IClassFixture<RespNode>, IDisposable
{
    private const string Expiry = "4102444800000";
    private const string Library = "#!lua name=answers\nredis.register_function('answer', function() return 42 end)";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-sync-").FullName;
    private readonly RawRedis _ours = new(node.Port.Port);

    public void Dispose()
    {
        _ours.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Redis_loads_every_type_and_database_from_the_file()
    {
        string[] writes =
        [
            $"SET string v PXAT {Expiry}", "SADD set a", "ZADD zset -inf a 1.5 b", "HSET hash a 1 b 2",
            $"HPEXPIREAT hash {Expiry} FIELDS 1 b", "XADD stream 1-1 f v", "XGROUP CREATE stream g 0",
            "XREADGROUP GROUP g c STREAMS stream >",
            $"RPUSH list {string.Join(' ', Enumerable.Range(0, 2500).Select(i => $"{i:D600}"))}",
            $"MSET {string.Join(' ', Enumerable.Range(0, 300).Select(i => $"{{k}}{i} {i}"))}", "SELECT 15", "SET string other",
        ];
        Assert.All(writes, line => Assert.NotEqual('-', _ours.Ask(line.Split(' '))[0]));
        _ours.Ask("FUNCTION", "LOAD", "REPLACE", Library);
        await Fetch("--rdb");

        using var server = await RedisServer.Start("--dir", _folder);
        using var theirs = new RawRedis(server.Port);
        string[] reads =
        [
            "SELECT 0", "DBSIZE", "GET string", "PEXPIRETIME string", "SMEMBERS set", "ZRANGE zset 0 -1 WITHSCORES",
            "HMGET hash a b", "HPEXPIRETIME hash FIELDS 2 a b", "XRANGE stream - +", "XPENDING stream g", "LRANGE list 0 -1",
            "GET {k}299", "SELECT 15", "GET string", "FCALL answer 0",
        ];
        Assert.All(reads, line => Assert.Equal(_ours.Ask(line.Split(' ')), theirs.Ask(line.Split(' '))));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_file_of_functions_has_no_keys()
    {
        _ours.Ask("SET", "string", "v");
        _ours.Ask("FUNCTION", "LOAD", "REPLACE", Library);
        await Fetch("--functions-rdb");

        using var server = await RedisServer.Start("--dir", _folder);
        using var theirs = new RawRedis(server.Port);
        Assert.Equal(":42\r\n", theirs.Ask("FCALL", "answer", "0"));
        Assert.Equal(":0\r\n", theirs.Ask("DBSIZE"));
    }

    [Fact]
    public void A_replica_is_refused_with_the_reason()
    {
        Assert.Equal("+OK\r\n", _ours.Ask("REPLCONF", "listening-port", "6380", "capa", "eof", "capa", "psync2"));
        Assert.All(["PSYNC ? -1", "SYNC"], line =>
            Assert.Contains("no single order of writes", _ours.Ask(line.Split(' ')), StringComparison.Ordinal));
    }

    [Fact]
    public void A_transaction_cannot_contain_a_transfer()
    {
        _ours.Ask("REPLCONF", "capa", "eof", "rdb-only", "1");
        _ours.Ask("MULTI");
        Assert.StartsWith("-ERR Command not allowed inside a transaction", _ours.Ask("SYNC"), StringComparison.Ordinal);
    }

    private async Task Fetch(string option)
    {
        string[] arguments = ["-p", $"{node.Port.Port}", option, Path.Combine(_folder, "dump.rdb")];
        var program = InstalledPrograms.Require("redis-cli");
        using var cli = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        Assert.Contains("Transfer finished with success", await cli.StandardError.ReadToEndAsync(), StringComparison.Ordinal);
        await cli.WaitForExitAsync();
    }
}
