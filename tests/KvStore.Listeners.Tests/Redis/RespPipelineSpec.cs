using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Ports;
using KvStore.Redis.Commands;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Ordering;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>Tests ordering on one connection, with commands whose completion the test controls.</summary>
public sealed class RespPipelineSpec : IDisposable
{
    /// <summary>Ten keys with different hashes, so that they do not wait for each other.</summary>
    private static readonly string[] Apart =
        [.. Enumerable.Range(0, 1000).Select(i => $"{i}").DistinctBy(key => CommandOrder.HashOf(Encoding.ASCII.GetBytes(key)))
            .Take(10)];

    private static readonly string A = Apart[0];
    private static readonly string B = Apart[1];
    private static readonly string C = Apart[2];

    /// <summary>Room for nine single-key commands.</summary>
    private static readonly RespLimits LittleRoom = new() { MaxValueBytes = 1000, MaxBytesInFlight = 38_000 };

    private readonly Pipe _pipe = new();
    private readonly RespSession _session = TestAccounts.Session();
    private readonly ListenerMetrics _metrics = new();
    private readonly ConnectionMemory _memory = new(new RespLimits());
    private readonly Dictionary<string, TaskCompletionSource<RespResult>> _begun = [];
    private readonly RespCommandTable _table;
    private RespPipeline _pipeline;

    public RespPipelineSpec()
    {
        RespCommandInfo Command(string name, KeyPositions keys, CommandFlags flags) =>
            new(new CommandMetadata(name, -1, keys, flags, Group: "", Summary: ""), Begin);
        _table = TestAccounts.Table(
            [
                Command("ONE", KeyPositions.One, CommandFlags.None), Command("MANY", KeyPositions.All, CommandFlags.None),
                Command("ANY", KeyPositions.None, CommandFlags.TouchesAnyKey),
                Command("SESSION", KeyPositions.None, CommandFlags.ChangesSession),
                Command("NONE", KeyPositions.None, CommandFlags.None),
                Command("WRITE", KeyPositions.One, CommandFlags.Stores),
                RespCommandGroup.Server.Sync("OK", -1, CommandFlags.None, "", _ => RespReply.Ok),
            ]);
        _pipeline = NewPipeline(new RespLimits());
    }

    [Fact]
    public async Task Commands_on_different_keys_run_side_by_side_and_are_answered_in_order()
    {
        await SendTogether([$"ONE {A}", $"ONE {B}"]);
        Assert.Equal([$"ONE {A}", $"ONE {B}"], _begun.Keys);

        End($"ONE {B}");
        End($"ONE {A}");
        Assert.Equal($"+ONE {A}\r\n+ONE {B}\r\n", await Written());
    }

    [Fact]
    public async Task Commands_that_arrive_during_a_run_start_together_when_it_has_ended()
    {
        await Send("ONE", A);
        await Send("ONE", B);
        await Send("ONE", C);
        Assert.Equal([$"ONE {A}"], _begun.Keys);

        End($"ONE {A}");
        Assert.Equal([$"ONE {A}", $"ONE {B}", $"ONE {C}"], _begun.Keys);
    }

    [Fact]
    public async Task A_command_begins_when_the_one_before_it_on_its_key_has_ended()
    {
        await SendTogether([$"ONE {A}", $"MANY {B} {A}", $"ONE {C}", $"ONE {B}"]);
        Assert.Equal([$"ONE {A}", $"ONE {C}"], _begun.Keys);

        End($"ONE {A}");
        Assert.Contains($"MANY {B} {A}", _begun.Keys);
        Assert.DoesNotContain($"ONE {B}", _begun.Keys);
        End($"MANY {B} {A}");
        Assert.Contains($"ONE {B}", _begun.Keys);
        End($"ONE {B}");
        End($"ONE {C}");
        Assert.Equal($"+ONE {A}\r\n+MANY {B} {A}\r\n+ONE {C}\r\n+ONE {B}\r\n", await Written());
    }

    [Fact]
    public async Task A_command_on_keys_that_it_does_not_name_waits_for_all_and_is_waited_for()
    {
        await Send("ONE", "a");
        await Send("ANY");
        await Send("ONE", "b");
        Assert.Equal(["ONE a"], _begun.Keys);
        End("ONE a");
        Assert.Equal(["ONE a", "ANY"], _begun.Keys);
        End("ANY");
        End("ONE b");
        Assert.Equal("+ONE a\r\n+ANY\r\n+ONE b\r\n", await Written());
    }

    [Fact]
    public async Task A_command_that_changes_the_session_runs_alone()
    {
        await Send("ONE", "a");
        var session = Send("SESSION");
        Assert.False(session.IsCompleted);
        Assert.DoesNotContain("SESSION", _begun.Keys);
        End("ONE a");
        Assert.Contains("SESSION", _begun.Keys);
        End("SESSION");
        await session;
        Assert.Equal("+ONE a\r\n+SESSION\r\n", await Written());
    }

    [Fact]
    public async Task An_unknown_command_is_answered_in_order()
    {
        await Send("ONE", "a");
        await Send("NOSUCH", "x");
        End("ONE a");
        Assert.Equal("+ONE a\r\n-ERR unknown command 'NOSUCH', with args beginning with: 'x' \r\n", await Written());
    }

    [Fact]
    public async Task Commands_beyond_the_in_flight_limit_wait()
    {
        var most = new RespLimits().MaxInFlight;
        for (var i = 0; i < most; i++) await Send("NONE", $"{i}");
        var oneMore = Send("NONE", "more");
        Assert.False(oneMore.IsCompleted);
        var replies = _pipeline.WriteReplies(default);
        End("NONE 0");
        await oneMore;
        foreach (var begun in _begun.Values) begun.TrySetResult(RespReply.Ok);
        _pipeline.Complete();
        await replies;
    }

    [Fact]
    public async Task A_client_may_send_a_hundred_thousand_commands_before_it_reads_a_reply()
    {
        const int commands = 100_000;
        for (var i = 0; i < commands; i++) await Send("OK");
        _pipeline.Complete();
        var written = WriteToTheEnd();
        Assert.Equal(commands * "+OK\r\n".Length, (await _pipe.Reader.ReadAtLeastAsync(int.MaxValue)).Buffer.Length);
        await written;
    }

    [Fact]
    public async Task A_client_whose_unread_replies_fill_the_buffer_is_disconnected()
    {
        var narrow = new Pipe(new PipeOptions(pauseWriterThreshold: 100, resumeWriterThreshold: 50));
        _pipeline = new RespPipeline(
            _table, _session, narrow.Writer, LittleRoom with { ReadsWithin = TimeSpan.FromMilliseconds(1) }, _memory, _metrics);
        var replies = _pipeline.WriteReplies(default);
        await Assert.ThrowsAsync<ConnectionAbortedException>(async () =>
        {
            while (true) await Send("OK");
        });
        Assert.False(replies.IsCompleted);
    }

    [Fact]
    public async Task An_unauthenticated_client_may_leave_few_replies_unread()
    {
        _pipeline = new RespPipeline(
            _table, new RespSession(1, "test"), _pipe.Writer, new RespLimits(), _memory, _metrics);
        var sent = 0;
        while (Send("OK") is { IsCompleted: true }) sent++;
        Assert.InRange(sent, 50, 500);
    }

    [Fact]
    public async Task A_command_on_more_keys_than_a_stack_has_room_for_waits_for_all_before_it()
    {
        await Send("ONE", A);
        await Send("MANY", [.. Enumerable.Repeat("k", 1_000_000)]);
        Assert.Equal([$"ONE {A}"], _begun.Keys);
        End($"ONE {A}");
        Assert.Equal(2, _begun.Count);
    }

    [Fact]
    public async Task No_more_commands_start_while_the_memory_of_the_connection_is_used_up()
    {
        WithLittleRoom();
        await SendTogether([.. Apart[1..].Select(key => $"ONE {key}")]);
        var oneMore = Send("ONE", Apart[0]);
        Assert.False(oneMore.IsCompleted);

        End($"ONE {Apart[5]}");
        await oneMore;
        foreach (var key in Apart[1..].Except([Apart[5]])) End($"ONE {key}");
        Assert.Contains($"ONE {Apart[0]}", _begun.Keys);
    }

    [Fact]
    public async Task While_replies_are_unsent_beyond_the_budget_no_more_commands_begin()
    {
        WithLittleRoom();
        await SendTogether([.. Apart[1..].Select(key => $"ONE {key}")]);
        foreach (var key in Apart[1..]) _begun[$"ONE {key}"].SetResult(new RespReply.Bulk(new byte[4000]));
        var oneMore = Send("ONE", Apart[0]);
        Assert.False(oneMore.IsCompleted);

        var replies = _pipeline.WriteReplies(default);
        await oneMore;
        End($"ONE {Apart[0]}");
        _pipeline.Complete();
        await replies;
    }

    [Fact]
    public async Task Arguments_count_against_the_budget_until_the_reply_and_an_oversized_command_runs_alone()
    {
        WithLittleRoom();
        await Send("NONE", new string('a', 9_000));
        var second = Send("NONE", new string('b', 20_000));
        Assert.False(second.IsCompleted);

        End($"NONE {new string('a', 9_000)}");
        var replies = _pipeline.WriteReplies(default);
        await second;
        End($"NONE {new string('b', 20_000)}");
        _pipeline.Complete();
        await replies;
    }

    [Fact]
    public async Task A_value_that_is_too_large_is_refused_before_its_command_waits_for_anything()
    {
        WithLittleRoom();
        await SendTogether([.. Apart[1..].Select(key => $"ONE {key}")]);
        await Send("WRITE", Apart[1], new string('v', 1001));
        Assert.DoesNotContain(_begun.Keys, name => name.StartsWith("WRITE", StringComparison.Ordinal));

        foreach (var key in Apart[1..]) End($"ONE {key}");
        Assert.EndsWith(
            "-ERR the value has 1001 bytes, and the limit is 1000 (kv-store.limits.value-bytes); nothing was changed\r\n",
            await Written(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_reply_is_buffered_in_pieces()
    {
        await Send("NONE", "x");
        _begun["NONE x"].SetResult(new RespReply.Array([.. Enumerable.Repeat(new RespReply.Bulk(new byte[50_000]), 100)]));
        _pipeline.Complete();
        var written = WriteToTheEnd();
        var most = 0L;
        ReadResult read;
        do
        {
            read = await _pipe.Reader.ReadAsync();
            most = Math.Max(most, read.Buffer.Length);
            _pipe.Reader.AdvanceTo(read.Buffer.End);
        }
        while (!read.IsCompleted);
        await written;
        Assert.InRange(most, 50_000, 200_000);
    }

    [Fact]
    public async Task A_reply_that_has_been_written_is_held_no_longer_by_a_connection_that_stays_idle()
    {
        // Run everything on this thread, so that when the last command completes, its reply is written and no other stack
        // references it.
        SynchronizationContext.SetSynchronizationContext(null);
        var replies = _pipeline.WriteReplies(default);
        var written = await Answered("ONE", "MANY", "ANY", "ONE");

        GC.Collect();
        Assert.All(written, reply => Assert.False(reply.IsAlive));
        _pipeline.Complete();
        await replies;
    }

    public void Dispose()
    {
        _memory.Dispose();
        _metrics.Dispose();
    }

    /// <summary>Sends the commands and completes them once all are in flight. Returns when their replies are written.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private async Task<List<WeakReference>> Answered(params string[] commands)
    {
        var replies = new List<WeakReference>();
        for (var i = 0; i < commands.Length; i++) await Send(commands[i], Apart[i]);
        for (var i = 0; i < commands.Length; i++)
        {
            var value = new byte[100];
            replies.Add(new WeakReference(value));
            _begun[$"{commands[i]} {Apart[i]}"].SetResult(new RespReply.Bulk(value));
        }
        _begun.Clear();
        var bytes = commands.Length * "$100\r\n".Length + commands.Length * 102;
        _pipe.Reader.AdvanceTo((await _pipe.Reader.ReadAtLeastAsync(bytes)).Buffer.End);
        return replies;
    }

    private ValueTask<RespResult> Begin(RespRequest request)
    {
        var name = string.Join(' ', [request.Name, .. request.Arguments.Select(a => Encoding.ASCII.GetString(a.Span))]);
        var end = new TaskCompletionSource<RespResult>();
        _begun.Add(name, end);
        return new ValueTask<RespResult>(end.Task);
    }

    private Task<bool> Send(string name, params string[] arguments) => Send(name, arguments, hasMoreInput: false);

    private Task<bool> Send(string name, string[] arguments, bool hasMoreInput) => _pipeline.Begin(
        new RespCommand(name, [.. arguments.Select(a => (ReadOnlyMemory<byte>)Encoding.ASCII.GetBytes(a))]),
        hasMoreInput, default).AsTask();

    /// <summary>Sends commands as if they had been read at once.</summary>
    private async Task SendTogether(string[] lines)
    {
        for (var i = 0; i < lines.Length; i++)
        {
            var words = lines[i].Split(' ');
            await Send(words[0], words[1..], hasMoreInput: i < lines.Length - 1);
        }
    }

    private void End(string name) => _begun[name].SetResult(new RespReply.Simple(name));

    private void WithLittleRoom() => _pipeline = NewPipeline(LittleRoom);

    private RespPipeline NewPipeline(RespLimits limits) => new(_table, _session, _pipe.Writer, limits, _memory, _metrics)
    {
        Queued = new CommandQueue(
            new ConnectionTurns(gate: null, ThreadPoolQueue.Instance), new InlineQueue(), TimeProvider.System),
    };

    private async Task WriteToTheEnd()
    {
        await _pipeline.WriteReplies(default);
        await _pipe.Writer.CompleteAsync();
    }

    private async Task<string> Written()
    {
        _pipeline.Complete();
        await WriteToTheEnd();
        var all = await _pipe.Reader.ReadAtLeastAsync(int.MaxValue);
        return Encoding.Latin1.GetString(System.Buffers.BuffersExtensions.ToArray(all.Buffer));
    }

    /// <summary>Starts the next run at once. Nothing need be deferred, because every input ends with a command on keys.</summary>
    private sealed class InlineQueue : IWorkQueue
    {
        public void Post(IThreadPoolWorkItem work) => work.Execute();

        public void Defer(IThreadPoolWorkItem work)
        {
        }
    }
}
