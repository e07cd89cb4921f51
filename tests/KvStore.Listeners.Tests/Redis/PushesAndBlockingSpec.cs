using KvStore.Node.Memory;
using KvStore.Redis.Commands;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Pushes;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>Pushes and blocked commands on one connection, with commands whose completion the test controls.</summary>
public sealed class PushesAndBlockingSpec : IDisposable
{
    private const string Pushed = "*1\r\n$4\r\nnews\r\n";

    private readonly TaskCompletionSource _started = new(), _released = new();
    private readonly PipedListener _node;
    private int _marks;

    public PushesAndBlockingSpec() => _node = new PipedListener(
        RespCommandGroup.Server.Async("SLOW", 2, CommandFlags.None, "", Slow) with { Keys = KeyPositions.One },
        RespCommandGroup.Server.Async("BLOCK", 1, CommandFlags.Many, "", Block) with { MayBlock = _ => true },
        RespCommandGroup.Server.Sync("READY", 1, CommandFlags.None, "", _ => RespReply.Ok) with { MayBlock = _ => true },
        RespCommandGroup.Server.Sync("MARK", 1, CommandFlags.None, "", _ => new RespReply.Integer(++_marks)));

    private static EncodedPush News => EncodedPush.Of(RespReply.OfText("news"));

    [Fact]
    public async Task A_push_follows_the_replies_of_earlier_commands_and_precedes_those_of_later_ones()
    {
        var client = _node.Connect();
        await client.Send("SLOW key\r\n");
        await _started.Task.WaitAsync(PipedListener.Timeout);
        client.Session.Push(News);
        await client.Send("PING\r\n");
        _released.SetResult();
        await client.Expect($"+OK\r\n{Pushed}+PONG\r\n");
    }

    [Fact]
    public async Task A_blocked_command_holds_no_memory_and_delays_later_commands_but_not_earlier_replies_or_pushes()
    {
        var memory = new RequestMemory(1 << 30);
        _node.Limits = new RespLimits { Memory = memory };
        var client = _node.Connect();
        await client.Send("PING\r\nBLOCK\r\nMARK\r\n");
        await client.Expect("+PONG\r\n");
        await _started.Task.WaitAsync(PipedListener.Timeout);
        await client.Send("MARK\r\n");
        client.Session.Push(News);
        await client.Expect(Pushed);
        Assert.Equal((true, 0, 0), (client.Session.IsBlocked, memory.Held, _marks));

        _released.SetResult();
        await client.Expect("+OK\r\n:1\r\n:2\r\n");
        Assert.False(client.Session.IsBlocked);
    }

    [Theory]
    [InlineData(true, "")]
    [InlineData(true, "MARK\r\n")]
    [InlineData(false, "")]
    [InlineData(false, "MARK\r\n")]
    public async Task A_half_close_or_a_shutdown_ends_the_wait_without_a_reply(bool isHalfClose, string behind)
    {
        var client = _node.Connect();
        await client.Send($"BLOCK\r\n{behind}");
        await _started.Task.WaitAsync(PipedListener.Timeout);
        if (isHalfClose) await client.CloseSendingSide();
        else _node.RequestClose();
        Assert.Equal(("", 0), (await client.Rest(), _marks));
    }

    [Fact]
    public async Task A_command_that_need_not_wait_is_answered_after_a_half_close()
    {
        var client = _node.Connect();
        await client.Send("SLOW key\r\nREADY\r\nMARK\r\n");
        await client.CloseSendingSide();
        _released.SetResult();
        Assert.Equal("+OK\r\n+OK\r\n:1\r\n", await client.Rest());
    }

    [Fact]
    public async Task A_cleanup_runs_once_at_RESET_or_when_the_connection_is_closed()
    {
        var client = _node.Connect();
        var runs = new List<string>();
        client.Session.AddCleanup(() => runs.Add("first"));
        await client.Send("RESET\r\nBLOCK\r\n");
        await _started.Task.WaitAsync(PipedListener.Timeout);
        Assert.Equal(["first"], runs);

        client.Session.AddCleanup(() => runs.Add("second"));
        client.Session.Close();
        await client.Ended;
        client.Session.AddCleanup(() => runs.Add("late"));
        Assert.Equal(["first", "second", "late"], runs);
    }

    [Fact]
    public async Task A_connection_that_is_being_closed_accepts_no_push()
    {
        var client = _node.Connect();
        await client.Send("PING\r\n");
        await client.Expect("+PONG\r\n");
        client.Session.Close();
        Assert.False(client.Session.Push(News));
    }

    [Fact]
    public async Task A_client_that_does_not_read_its_pushes_is_disconnected_at_the_limit()
    {
        var memory = new RequestMemory(1 << 30);
        _node.Limits = new RespLimits { MaxPushBytes = 1 << 20, Pushes = new PushMemory(memory) };
        var client = _node.Connect();
        var most = 0L;
        var accepted = Enumerable.Range(0, 2000).TakeWhile(_ =>
        {
            most = Math.Max(most, memory.Held);
            return client.Session.Push(EncodedPush.Of(new RespReply.Bulk(new byte[1000])));
        }).Count();
        await client.Ended;
        Assert.InRange(accepted, 900, 1200);
        Assert.InRange(most, 1 << 20, 3 << 20);
        Assert.Equal((0, 1), (memory.Held, _node.Connections.Statistics.PushOverflows));
    }

    [Fact]
    public async Task When_pushes_fill_their_share_of_the_node_the_client_that_is_furthest_behind_is_disconnected()
    {
        _node.Limits = new RespLimits { Pushes = new PushMemory(new RequestMemory(8 << 20)) };
        var stalled = _node.Connect();
        var other = _node.Connect();
        Assert.All(Enumerable.Range(0, 1800), _ => Assert.True(stalled.Session.Push(Large())));
        Assert.All(Enumerable.Range(0, 600), _ => Assert.True(other.Session.Push(Large())));
        await stalled.Ended;
        Assert.False(other.Session.IsClosing);
    }

    [Fact]
    public async Task A_client_with_no_evict_outlasts_one_that_is_less_far_behind()
    {
        _node.Limits = new RespLimits { Pushes = new PushMemory(new RequestMemory(8 << 20)) };
        var spared = _node.Connect();
        var other = _node.Connect();
        await spared.Send("CLIENT NO-EVICT ON\r\n");
        await spared.Expect("+OK\r\n");

        Assert.All(Enumerable.Range(0, 1800), _ => Assert.True(spared.Session.Push(Large())));
        for (var i = 0; i < 600; i++) other.Session.Push(Large());

        Assert.False(spared.Session.IsClosing);
        await other.Ended;
    }

    public void Dispose() => _node.Dispose();

    private static EncodedPush Large() => EncodedPush.Of(new RespReply.Bulk(new byte[936]));

    private async ValueTask<RespResult> Slow(RespRequest request)
    {
        _started.SetResult();
        await _released.Task;
        return RespReply.Ok;
    }

    private async ValueTask<RespResult> Block(RespRequest request)
    {
        var blocking = request.Blocking!;
        blocking.Block(hasTimeout: false);
        _started.SetResult();
        return await Task.WhenAny(_released.Task, blocking.Interrupted) == _released.Task
            ? RespReply.Ok
            : blocking.GiveUp(RespReply.NullArray);
    }
}
