using KvStore.Listeners.Tests.Redis.Announcements;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Compares the set of commands, the beginnings of errors, and transfers between databases with redis-server.</summary>
[Trait("Run", "Release")]
public sealed class CoreCommandsSpec(RespNode node) : IClassFixture<RespNode>
{
    [Fact]
    public async Task Only_modules_and_the_administration_of_a_Redis_server_are_missing()
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        Assert.Equal(
            "bgrewriteaof bgsave debug failover hotkeys lastsave lolwut migrate module pfdebug pfselftest replicaof save "
            + "shutdown slaveof trimslots",
            string.Join(' ', Names(theirs).Except(Names(ours)).Order(StringComparer.Ordinal)));

        static IEnumerable<string> Names(RawRedis redis) => ReplyTree.Of(redis.Ask("COMMAND")).Items
            .Where(entry => !entry.Items[2].Items.Any(flag => flag.Text == "module")).Select(entry => entry.Items[0].Text);
    }

    [Fact]
    public async Task Errors_begin_with_the_words_of_redis_server()
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        string[] lines =
        [
            "SETRANGE k 999999999 a", "SETBIT k 99999999999 1", "MEMORY x", "MEMORY USAGE", "MEMORY USAGE k x", "MOVE k 0",
            "MOVE k 16", "MOVE k x", "MOVE k 99999999999", "COPY k k DB 0", "COPY k l DB", "CONFIG SET x y",
            "CONFIG SET databases 3", "CLIENT x", "SLOWLOG x", "LATENCY x",
        ];
        Assert.All(lines, line =>
            Assert.StartsWith(theirs.Ask(line.Split(' ')).TrimEnd(), ours.Ask(line.Split(' ')), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    [InlineData(RespNode.Together)]
    public async Task Generated_moves_and_copies_leave_the_same_databases(string bucket)
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        ours.Ask("KV.USE", bucket);
        string[] writes =
        [
            "SET @ v PXAT 8888888888888", "INCR @", "HSETEX @ PXAT 8888888888888 FIELDS 1 f v", "ZADD @ 1 m", "DEL @",
            $"RPUSH @ {string.Join(' ', Enumerable.Range(0, 1000))}", "XGROUP CREATE @ g 0 MKSTREAM", "XADD @ 1-* f v",
            "MOVE @ #", "MOVE @ #", "MOVE @ #", "COPY @ @ DB #", "COPY @ @ DB # REPLACE", "COPY @ @ REPLACE DB #",
        ];
        string[] reads = ["PEXPIRETIME @", "GET @", "HPEXPIRETIME @ FIELDS 1 f", "ZSCORE @ m", "LRANGE @ 0 -1", "XINFO GROUPS @"];
        var random = new Random(1);
        for (var i = 0; i < TestLength.Of(150, 5000); i++)
        {
            foreach (var form in reads.Prepend(writes[random.Next(writes.Length)]).Prepend("SELECT #"))
            {
                var command = Array.ConvertAll(
                    form.Split(' '), word => word == "@" ? bucket + random.Next(3) : word == "#" ? $"{random.Next(3)}" : word);
                Assert.Equal((i, form, theirs.Ask(command)), (i, form, ours.Ask(command)));
            }
        }
    }

    [Fact]
    public void A_key_that_is_too_large_to_move_stays_in_its_database()
    {
        using var ours = new RawRedis(node.Port.Port);
        for (var i = 0; i < 17; i++) ours.Ask("RPUSH", "large", new string('x', 1 << 20));
        Assert.Matches("^-ERR .*nothing was changed", ours.Say("MOVE large 9"));
        Assert.Equal(":17 +OK :0", $"{ours.Say("LLEN large")} {ours.Say("SELECT 9")} {ours.Say("EXISTS large")}");
    }

    [Fact]
    public void A_blocked_consumer_claims_an_entry_that_becomes_idle()
    {
        using var ours = new RawRedis(node.Port.Port);
        ours.Say("XADD idle 1 f v");
        ours.Say("XGROUP CREATE idle g 0");
        ours.Say("XREADGROUP GROUP g a STREAMS idle >");
        Assert.Contains("1-0", ours.Say("XREADGROUP GROUP g b CLAIM 200 BLOCK 0 STREAMS idle >"), StringComparison.Ordinal);
    }
}
