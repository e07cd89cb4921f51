using System.Diagnostics;
using System.IO.Pipelines;
using System.Threading.Channels;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Commands.Scripts;
using KvStore.Server.Resp.Commands;
using KvStore.Server.Resp.Statistics;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Server.Resp;

/// <summary>
/// Schedules one connection's commands. Commands on different keys run concurrently, so a pipelining client waits for the slowest
/// command rather than for the sum of all. Replies are written in command order.
/// <para>Owner: one connection. Its reader calls <see cref="Begin"/> sequentially; <see cref="WriteReplies"/> runs
/// concurrently.</para>
/// Invariants:
/// <list type="number">
/// <item>A command sees the connection's earlier writes: it starts after every earlier command that shares a key with it has
/// finished. Keys are hashed to a fixed number of queues (lanes); a collision only causes extra waiting.</item>
/// <item>A command that changes the session runs alone.</item>
/// <item>At most <see cref="RespLimits.MaxInFlight"/> commands are in flight, and a large command starts after all earlier ones
/// have finished.</item>
/// <item>A command starts when its arguments and its largest expected reply fit into <see cref="RespLimits.MaxBytesInFlight"/>
/// with everything in flight or unsent, or when it is alone. This bounds a connection's memory, even if the client never
/// reads.</item>
/// <item>The pipeline never deadlocks with its client. A client that leaves replies unread while the budget is full is
/// disconnected (<see cref="RespLimits.ReadsWithin"/>).</item>
/// <item>A reply is released once it is written, so an idle connection holds none.</item>
/// </list>
/// </summary>
internal sealed class RespPipeline(
    RespCommandTable commands, RespSession session, PipeWriter output, RespLimits limits, ListenerMetrics metrics)
{
    private const int FlushBytes = 64 * 1024;
    private const int Lanes = 256;
    private const int LargeBytes = 64 * 1024;

    /// <summary>The memory overhead of each unfinished command or unsent reply, and of each argument.</summary>
    private const int CommandSize = 256, ArgumentSize = 48;

    /// <summary>
    /// The completion of each lane's last command. It excludes the reply, because lanes live as long as the connection.
    /// </summary>
    private readonly Task[] _lanes = [.. Enumerable.Repeat(Task.CompletedTask, Lanes)];

    private readonly ByteBudget _budget = new();

    /// <summary>The commands in reply order. The byte budget limits the length of this queue.</summary>
    private readonly Channel<InFlight> _inFlight = Channel.CreateUnbounded<InFlight>(
        new UnboundedChannelOptions { SingleReader = true, SingleWriter = true });

    /// <summary>
    /// Incremented when a flush starts and when it ends. While it is odd, replies are waiting for the client to read.
    /// </summary>
    private long _flushes;

    /// <summary>
    /// Starts a command, waiting for capacity if necessary. Returns false if the connection must end after this command.
    /// </summary>
    /// <param name="command">The next command.</param>
    /// <param name="closed">Cancels the wait.</param>
    /// <exception cref="ConnectionAbortedException">The client does not read its replies.</exception>
    public async ValueTask<bool> Begin(RespCommand command, CancellationToken closed)
    {
        var info = commands.Admit(command, session, out var refused);
        var statistics =
            (info ?? commands.Find(command.Name)) is { } known ? session.Statistics.Of(known, command.Arguments) : null;
        session.Activity.LastCommand = statistics?.Name;
        // Refuse an oversized value first, so that it is not held while waiting for capacity.
        refused ??= RestoreCommands.TooLarge(command, limits) ?? CheckSizes(info!, command.Arguments);
        var open = session.Transaction is { IsOpen: true } ? session.Transaction : null;
        if ((open?.Take(command, info, refused, session.Database) ?? refused) is { } reply)
        {
            var size = CommandSize + reply.Size;
            await ReserveBytes(size, closed);
            var immediate = NewInFlight(
                info?.Name ?? "unknown", Stopwatch.GetTimestamp(), Task.FromResult<RespResult>(reply), size);
            return Enqueue(immediate, statistics, reply is RespReply.Error);
        }

        var toExecute = command.Name == "EXEC" ? open : null;
        if (toExecute is not null) session.Transaction = null;
        // Each command reserves at least an equal share of the budget, which enforces MaxInFlight.
        var bytes = Math.Max(
            limits.MaxBytesInFlight / limits.MaxInFlight,
            toExecute is null
                ? BytesOf(command.Arguments) + ReplyReservation(info!, command.Arguments)
                : ReservationFor(toExecute));
        await ReserveBytes(bytes, closed);
        var request = new RespRequest(session, session.Selected, command.Name, command.Arguments, closed)
        {
            Transaction = toExecute,
        };
        if (info!.Has(CommandFlags.ChangesSession))
        {
            await Task.WhenAll(_lanes);
            var startedAt = Stopwatch.GetTimestamp();
            var result = await info.Execute(request);
            return Enqueue(NewInFlight(info.Name, startedAt, Task.FromResult(result), bytes), statistics) && !result.CloseAfter;
        }
        return Enqueue(Start(info, request, bytes), statistics);
    }

    /// <summary>Signals that no more commands will arrive.</summary>
    public void Complete() => _inFlight.Writer.TryComplete();

    /// <summary>
    /// Writes replies in order, and flushes when the next is not ready. Ends after the last one, or when the client closes
    /// the connection.
    /// </summary>
    public async Task WriteReplies(CancellationToken closed)
    {
        var queue = _inFlight.Reader;
        while (await queue.WaitToReadAsync(closed))
        {
            while (queue.TryRead(out var next))
            {
                if (!next.End.IsCompleted && !await Flush(closed)) return;
                await next.End;
                if (!await Write((await next.Execution).Reply, next.Version, closed)) return;
                Finish(next);
                next = null;
            }
            if (!await Flush(closed)) return;
        }
    }

    /// <summary>Releases the budget of a command whose reply has been written, and records its statistics.</summary>
    private void Finish(InFlight command)
    {
        session.Activity.ChangeUnsent(-1, -command.ReservedBytes);
        SetReservation(command, 0);
        metrics.Answered(command.Command, command.StartedAt, command.ErrorCode is not null);
        session.Statistics.RecordReply(command.Statistics, command.IsRejected ? null : command.Duration, command.ErrorCode);
    }

    /// <summary>
    /// Writes a reply. A long array is flushed in parts, so the output buffers at most the flush size plus one item. Returns
    /// false when <see cref="Flush"/> does.
    /// </summary>
    private async ValueTask<bool> Write(RespReply reply, RespVersion version, CancellationToken closed)
    {
        if (reply is not RespReply.Array array)
        {
            RespWriter.Write(output, reply, version);
            return output.UnflushedBytes < FlushBytes || await Flush(closed);
        }
        RespWriter.WriteCount(output, array);
        foreach (var item in array.Items)
        {
            RespWriter.Write(output, item, version);
            if (output.UnflushedBytes >= FlushBytes && !await Flush(closed)) return false;
        }
        return true;
    }

    private ValueTask ReserveBytes(long bytes, CancellationToken closed)
    {
        var most = session.IsAuthenticated ? limits.MaxBytesInFlight : RespLimits.BeforeAuthentication.MaxBytesInFlight;
        var room = _budget.Take(bytes, most, closed);
        return room.IsCompletedSuccessfully ? room : new ValueTask(WaitFor(room.AsTask(), closed));
    }

    private async Task WaitFor(Task room, CancellationToken closed)
    {
        while (true)
        {
            var flushes = Volatile.Read(ref _flushes);
            try
            {
                await room.WaitAsync(limits.ReadsWithin, closed);
                return;
            }
            catch (TimeoutException)
            {
                if (flushes % 2 == 1 && flushes == Volatile.Read(ref _flushes))
                    throw new ConnectionAbortedException("The client sends commands and leaves their replies unread.");
            }
        }
    }

    private InFlight Start(RespCommandInfo info, RespRequest request, long bytes)
    {
        var (range, arguments) = request.Transaction is { } transaction
            ? (KeyRange.All, transaction.Keys)
            : info.LocateKeys(request.Arguments);
        // A command with more keys than lanes touches almost every lane anyway.
        var keys = range.CountOf(arguments.Count);
        var awaitsEarlier =
            request.Transaction?.Commands.Any(queued => queued.Info.AwaitsEarlier?.Invoke(queued.Command.Arguments) == true)
            ?? info.AwaitsEarlier?.Invoke(arguments) == true;
        if (awaitsEarlier || info.Has(CommandFlags.TouchesAnyKey) || keys > Lanes
            || (request.Transaction?.Bytes ?? BytesOf(request.Arguments)) > LargeBytes)
        {
            var alone = NewInFlight(
                info.Name, Stopwatch.GetTimestamp(), ExecuteAfter(Task.WhenAll(_lanes), info, request), bytes);
            Array.Fill(_lanes, alone.End);
            return alone;
        }
        Span<int> mine = stackalloc int[keys];
        var count = 0;
        var last = range.LastOf(arguments.Count);
        for (var i = range.First; i <= last; i += range.Step) mine[count++] = LaneOf(arguments[i - 1].Span);
        var before = Unfinished(mine[..count]);
        var started = NewInFlight(
            info.Name, Stopwatch.GetTimestamp(),
            before.IsCompletedSuccessfully ? ExecuteNow(info, request) : ExecuteAfter(before, info, request), bytes);
        foreach (var lane in mine[..count]) _lanes[lane] = started.End;
        return started;
    }

    private Task Unfinished(ReadOnlySpan<int> lanes)
    {
        List<Task>? open = null;
        foreach (var lane in lanes)
        {
            if (!_lanes[lane].IsCompleted) (open ??= []).Add(_lanes[lane]);
        }
        return open is null ? Task.CompletedTask : Task.WhenAll(open);
    }

    private static async Task<RespResult> ExecuteAfter(Task before, RespCommandInfo info, RespRequest request)
    {
        await before;
        return await info.Execute(request);
    }

    private static Task<RespResult> ExecuteNow(RespCommandInfo info, RespRequest request)
    {
        try
        {
            return info.Execute(request).AsTask();
        }
        catch (Exception problem)
        {
            // Treat it as an asynchronous failure, which the reply writer observes.
            return Task.FromException<RespResult>(problem);
        }
    }

    private InFlight NewInFlight(string command, long startedAt, Task<RespResult> execution, long bytes)
    {
        var inFlight = new InFlight(command, startedAt, execution, session.Version) { ReservedBytes = bytes };
        if (execution.IsCompletedSuccessfully) SetReservation(inFlight, execution.Result.Reply);
        else inFlight.End = EndOf(inFlight);
        return inFlight;
    }

    private async Task EndOf(InFlight command) => SetReservation(command, (await command.Execution).Reply);

    /// <summary>Replaces a finished command's reservation with the size of its reply.</summary>
    private void SetReservation(InFlight command, RespReply reply)
    {
        (command.ErrorCode, command.Duration) = ((reply as RespReply.Error)?.Code, Stopwatch.GetElapsedTime(command.StartedAt));
        var size = reply.Size;
        if (size > limits.ValueSizes?.Bytes) ObserveValues(reply);
        SetReservation(command, CommandSize + size);
        session.Activity.ChangeUnsent(1, command.ReservedBytes);
    }

    private void ObserveValues(RespReply reply)
    {
        if (reply is RespReply.Bulk value) limits.ValueSizes?.Observe(value.Bytes.Length);
        if (reply is not RespReply.Array array) return;
        foreach (var item in array.Items) ObserveValues(item);
    }

    private void SetReservation(InFlight command, long bytes)
    {
        _budget.Change(bytes - command.ReservedBytes);
        command.ReservedBytes = bytes;
    }

    private bool Enqueue(InFlight command, CommandStatistics? statistics, bool isRejected = false)
    {
        (command.Statistics, command.IsRejected) = (statistics, isRejected);
        return _inFlight.Writer.TryWrite(command);
    }

    private RespReply.Error? CheckSizes(RespCommandInfo info, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        // The payload of RESTORE holds many values.
        if (!info.IsWrite || RestoreCommands.Includes(info.Name)) return null;
        for (var i = 0; i < arguments.Count; i++)
        {
            if (arguments[i].Length > limits.MaxValueBytes && !info.Keys.IsKey(i + 1, arguments.Count))
                return RespArguments.TooLarge(arguments[i].Length, limits.MaxValueBytes);
            limits.ValueSizes?.Observe(arguments[i].Length);
        }
        return null;
    }

    /// <summary>Returns the bytes to reserve for a reply of unknown size: normally one value for each key that is read.</summary>
    private long ReplyReservation(RespCommandInfo info, IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        info.Has(CommandFlags.TouchesAnyKey) ? RespLimits.MaxReplyBytes
        : info.Has(CommandFlags.CountsKeys) ? ScriptLimits.AnswerBytes
        : info.Has(CommandFlags.Many) || (info.Has(CommandFlags.ManyIfCounted) && arguments.Count > 1)
            ? CommandLimits.MaxAtomicBytes
        : info.Keys == KeyRange.Pairs ? 0 // writes without reading
        : Math.Min(
            (long)info.Keys.CountOf(arguments.Count) * (limits.ValueSizes?.Bytes ?? limits.MaxValueBytes),
            RespLimits.MaxReplyBytes);

    private long ReservationFor(RespTransaction transaction) =>
        transaction.Bytes
        + Math.Min(
            transaction.Commands.Sum(step => CommandSize + ReplyReservation(step.Info, step.Command.Arguments)),
            RespLimits.MaxReplyBytes);

    /// <summary>Flushes the output. Returns false if the connection is closed.</summary>
    private async ValueTask<bool> Flush(CancellationToken closed)
    {
        if (output.UnflushedBytes == 0) return true;
        session.Statistics.RecordWrite(output.UnflushedBytes);
        Volatile.Write(ref _flushes, _flushes + 1);
        var flushed = await output.FlushAsync(closed);
        Volatile.Write(ref _flushes, _flushes + 1);
        return !flushed.IsCompleted;
    }

    /// <summary>Hashes a key to a lane. The seed differs per process, so that clients cannot choose colliding keys.</summary>
    internal static int LaneOf(ReadOnlySpan<byte> key)
    {
        var hash = new HashCode();
        hash.AddBytes(key);
        return hash.ToHashCode() & (Lanes - 1);
    }

    private static long BytesOf(IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var bytes = (long)arguments.Count * ArgumentSize;
        foreach (var argument in arguments) bytes += argument.Length;
        return bytes;
    }

    /// <summary>A command that is unfinished, or whose reply has not been written.</summary>
    private sealed class InFlight(string command, long startedAt, Task<RespResult> execution, RespVersion version)
    {
        public string Command => command;

        public long StartedAt => startedAt;

        public Task<RespResult> Execution => execution;

        public RespVersion Version => version;

        /// <summary>
        /// Completes when the command has finished and its reply is charged to the byte budget. It has no result, because lanes
        /// must not keep the reply.
        /// </summary>
        public Task End { get; set; } = Task.CompletedTask;

        /// <summary>The bytes that the command holds in the budget.</summary>
        public long ReservedBytes { get; set; }

        /// <summary>Null unless the reply is an error.</summary>
        public string? ErrorCode { get; set; }

        public TimeSpan Duration { get; set; }

        /// <summary>Null for an unknown command.</summary>
        public CommandStatistics? Statistics { get; set; }

        public bool IsRejected { get; set; }
    }
}
