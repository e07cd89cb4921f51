using System.Text.RegularExpressions;
using KvStore.Redis.Commands;
using KvStore.Redis.Server;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>SLOWLOG, MONITOR, WAIT and the subcommands of CLIENT, mostly beside a real redis-server.</summary>
public sealed partial class OperatorCommandsSpec(RespNode node) : IClassFixture<RespNode>
{
    [Theory]
    [Trait("Run", "Release")]
    [InlineData("CLIENT KILL;CLIENT KILL x;CLIENT KILL ID 0;CLIENT KILL ID x;CLIENT KILL MAXAGE 0;CLIENT KILL MAXAGE x;"
        + "CLIENT KILL USER x;CLIENT KILL SKIPME x;CLIENT KILL TYPE x;CLIENT KILL a b;CLIENT KILL ID 1 x;"
        + "CLIENT KILL MAXAGE 9999;CLIENT KILL TYPE master USER default;CLIENT KILL LADDR x;CLIENT UNBLOCK;CLIENT UNBLOCK x;"
        + "CLIENT UNBLOCK 1 x;CLIENT UNBLOCK 1 error x;CLIENT UNBLOCK 99999;CLIENT REPLY x;"
        + "CLIENT NO-EVICT x;CLIENT x;CLIENT ID 1")]
    [InlineData("CLIENT REPLY OFF;ECHO 1;CLIENT REPLY SKIP;GET;CLIENT REPLY ON;CLIENT REPLY SKIP;ECHO 2;ECHO 3;"
        + "CLIENT REPLY OFF;SUBSCRIBE a;RESET;PUBSUB x;PUBSUB CHANNELS a b;PUBSUB NUMPAT a")]
    [InlineData("CONFIG SET a;CONFIG SET a b c;CONFIG SET slowlog-max-len x;CONFIG SET slowlog-log-slower-than -2;CONFIG x;"
        + "CONFIG SET slowlog-max-len 1 SLOWLOG-max-len 2;CONFIG GET slowlog-max-len;"
        + "SLOWLOG GET -2;SLOWLOG GET 1 2;SLOWLOG LEN 1")]
    [InlineData("WAIT x 1;WAIT 0 x;WAIT 0 -1;SET k v;WAIT 0 0;WAIT 1 1;WAITAOF 2 0 0;WAITAOF 0 -1 0;WAITAOF x 0 0")]
    public Task The_replies_are_those_of_Redis(string commands) => AssertSame(port =>
    {
        using var client = new RawRedis(port);
        return Run(client, commands);
    });

    [Fact]
    [Trait("Run", "Release")]
    public Task CLIENT_KILL_closes_the_matching_connections() => AssertSame(port =>
    {
        using RawRedis caller = new(port), subscriber = new(port), other = new(port);
        subscriber.Ask("SUBSCRIBE", "a");
        var own = caller.Ask("CLIENT", "ID")[1..^2];
        var id = other.Ask("CLIENT", "ID")[1..^2];
        var listed = Fields().Match(caller.Ask("CLIENT", "LIST", "TYPE", "pubsub")).Value;
        var replies = Run(
            caller, $"CLIENT KILL TYPE pubsub;CLIENT LIST TYPE pubsub;CLIENT KILL ID {id} TYPE normal;CLIENT KILL ID {own}");
        replies += caller.Ask("CLIENT", "KILL", "ID", own, "SKIPME", "no");
        Assert.All([caller, subscriber, other], client => Assert.ThrowsAny<IOException>(client.Receive));
        return listed + replies;
    });

    [Fact]
    [Trait("Run", "Release")]
    public Task MONITOR_reports_commands_without_secrets() => AssertSame(port =>
    {
        using RawRedis monitor = new(port), client = new(port);
        var replies = monitor.Ask("MONITOR") + monitor.Ask("GET", "a");
        Run(client, "AUTH a b;HELLO 2 AUTH a b SETNAME x;CLIENT LIST;MULTI;set a \x01\n\"\\\xff;EXEC;CONFIG GET save;GET");
        while (!replies.Contains("\"end\"", StringComparison.Ordinal)) replies += Origin().Replace(monitor.Receive(), "");
        return replies;
    });

    [Fact]
    [Trait("Run", "Release")]
    public Task SLOWLOG_keeps_the_latest_slow_commands_abbreviated_and_without_secrets() => AssertSame(port =>
    {
        using var client = new RawRedis(port);
        client.Ask("CLIENT", "SETNAME", "me");
        client.Ask("CONFIG", "SET", "slowlog-log-slower-than", "0", "slowlog-max-len", "4");
        client.Ask("AUTH", "secret");
        client.Ask("ECHO", new string('x', 200));
        client.Ask(["EXISTS", .. Enumerable.Repeat("k", 31)]);
        client.Ask(["EXISTS", .. Enumerable.Repeat("k", 32)]);
        var entries = ReplyTree.Of(client.Ask("SLOWLOG", "GET", "-1")).Items.Select(entry => $"{entry.Items[3]}{entry.Items[5]}");
        client.Ask("CONFIG", "SET", "slowlog-log-slower-than", "-1", "slowlog-max-len", "128");
        return string.Concat(entries) + Run(client, "SLOWLOG LEN;SLOWLOG RESET;SLOWLOG GET");
    });

    [Fact]
    [Trait("Run", "Release")]
    public Task INFO_counts_the_keys_that_reads_find_and_miss() => AssertSame(port =>
    {
        using var client = new RawRedis(port);
        Run(client, "SET s 1;HSET h f 1");
        var before = Lookups();
        Run(client, "GET s;GET none;MGET s none none;HGETALL h;HGETALL none;SMEMBERS none;HLEN h;TTL none;TYPE s");
        return string.Join(' ', Lookups().Zip(before, (now, then) => now - then));

        long[] Lookups() =>
            [.. Counts().Matches(client.Ask("INFO", "stats")).Select(match => long.Parse(match.Groups[1].ValueSpan, null))];
    });

    [Theory]
    [InlineData("default", ":0\r\n*2\r\n:1\r\n:0\r\n")]
    [InlineData(RespNode.Strong, ":0\r\n*2\r\n:1\r\n:0\r\n")]
    public void WAIT_reports_only_the_copies_that_the_quorum_guarantees(string bucket, string expected)
    {
        using var client = new RawRedis(node.Port.Port);
        Assert.Equal($"+OK\r\n+OK\r\n{expected}", Run(client, $"KV.USE {bucket};SET k v;WAIT 2 100;WAITAOF 1 2 100"));
        Assert.Equal($"+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n{expected}", Run(client, "MULTI;WAIT 2 0;WAITAOF 1 2 0;EXEC"));
    }

    [Theory]
    [InlineData("WAIT 1 0")]
    [InlineData("WAITAOF 0 1 0")]
    public void WAIT_without_a_timeout_never_returns_fewer_copies_than_requested(string command)
    {
        using var client = new RawRedis(node.Port.Port);
        Assert.StartsWith("-ERR", Run(client, command), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "*-1\r\n")]
    [InlineData("ERROR", "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n")]
    public async Task CLIENT_UNBLOCK_ends_a_wait_whose_time_is_not_in_the_slow_log(string reason, string reply)
    {
        var blocked = new TaskCompletionSource();
        using var listener = new PipedListener(
            RespCommandGroup.Server.Async("BLOCK", 1, CommandFlags.None, "", async request =>
            {
                request.Blocking!.Block(hasTimeout: false);
                // Any longer duration includes time that was spent blocked.
                request.Session.Statistics.SlowLog.SlowerThan = 1 + (long)System.Diagnostics.Stopwatch
                    .GetElapsedTime(request.Session.Activity.LastReadAt).TotalMicroseconds;
                blocked.SetResult();
                await request.Blocking.Interrupted;
                return request.Blocking.GiveUp(RespReply.NullArray);
            }) with { MayBlock = _ => true });
        var waiting = listener.Connect();
        var other = listener.Connect();
        await waiting.Send("BLOCK\r\n");
        await blocked.Task.WaitAsync(PipedListener.Timeout);
        await other.Send($"CLIENT UNBLOCK 1 {reason}\r\nCLIENT UNBLOCK 1\r\n");
        await other.Expect(":1\r\n:0\r\n");
        await waiting.Expect(reply);
        Assert.DoesNotContain(
            listener.Connections.Statistics.SlowLog.Entries(),
            entry => ((RespReply.Array)entry).Items[3] is RespReply.Array { Items.Count: 1 });
    }

    private static string Run(RawRedis client, string commands)
    {
        foreach (var command in commands.Split(';')) client.Send(command.Split(' '));
        client.Send("ECHO", "end");
        var replies = "";
        while (true)
        {
            var reply = client.Receive();
            if (reply == "$3\r\nend\r\n") break;
            replies += reply;
        }
        return replies;
    }

    private async Task AssertSame(Func<int, string> run)
    {
        using var server = await RedisServer.Start();
        Assert.Equal(run(server.Port), run(node.Port.Port));
    }

    [GeneratedRegex(@"flags=.* ssub=\d+")]
    private static partial Regex Fields();

    [GeneratedRegex(@"\d{10}\.\d{6}|127\.0\.0\.1:\d+")]
    private static partial Regex Origin();

    [GeneratedRegex(@"keyspace_(?:hits|misses):(\d+)")]
    private static partial Regex Counts();
}
