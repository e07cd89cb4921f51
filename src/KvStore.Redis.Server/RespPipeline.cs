using System.Buffers;
using System.IO.Pipelines;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Ports;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Ordering;
using KvStore.Redis.Server.Pushes;
using KvStore.Redis.Server.Sockets;
using KvStore.Redis.Server.Statistics;
using KvStore.Redis.Server.Tracking;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Redis.Server;

/// <summary>
/// Takes one connection's commands within its memory budget, passes them to its <see cref="CommandQueue"/>, and writes their
/// replies in order.
/// <para>Owner: one connection. Its reader calls <see cref="Begin"/> sequentially; <see cref="WriteReplies"/> runs
/// concurrently.</para>
/// <para>Consecutive single-key commands of one read form a pass, as do the short replies that are ready together. A pass reads
/// the clock and changes the node's memory once, and needs no task.</para>
/// Invariants:
/// <list type="number">
/// <item>A command that changes the session runs alone.</item>
/// <item>At most <see cref="RespLimits.MaxInFlight"/> commands are in flight, and a large command starts after all earlier ones
/// have finished.</item>
/// <item>A command starts when its arguments fit into <see cref="RespLimits.MaxBytesInFlight"/> with everything in flight or
/// unsent, or when it is alone. It also waits for its share of the node's memory (<see cref="ConnectionMemory"/>). A large reply
/// is reserved before it is produced (<see cref="CommandReplies"/>).</item>
/// <item>The pipeline never deadlocks with its client. A client that leaves replies unread while the budget is full is
/// disconnected (<see cref="RespLimits.ReadsWithin"/>).</item>
/// <item>A reply is released once it is written, so an idle connection holds none.</item>
/// <item>Pushes are written between replies, in the order that <see cref="PushQueue"/> describes.</item>
/// <item>A blocked command holds memory only for large arguments (<see cref="BlockingCommand"/>).</item>
/// </list>
/// </summary>
internal sealed class RespPipeline(
    RespCommandTable commands, RespSession session, PipeWriter output, RespLimits limits, ConnectionMemory memory,
    ListenerMetrics metrics, IWorkQueue? queue = null)
{
    /// <summary>The memory overhead of each argument.</summary>
    public const int ArgumentSize = 48;

    private const int FlushBytes = 64 * 1024;

    /// <summary>The memory overhead of each unfinished command or unsent reply.</summary>
    private const int CommandSize = 256;

    /// <summary>Commands that share no request may run one by one, and a node that stops must finish them all.</summary>
    private const int SlotsOfDependent = 8;

    private static readonly RequestTally Uncounted = new PortRequests().Resp;

    private readonly RecentCommands _recent = new(commands, session.Statistics);
    private readonly Action _cancelFlush = output.CancelPendingFlush;
    private readonly IWorkQueue _queue = queue ?? ThreadPoolQueue.Instance;
    private readonly PushQueue _pushes = session.Pushes = new PushQueue(limits, queue ?? ThreadPoolQueue.Instance, () =>
    {
        session.Statistics.RecordPushOverflow();
        metrics.SlowClients.Add(1);
        session.Close();
    });

    private readonly List<EncodedPush> _batch = [];

    /// <summary>
    /// The ends of the list of commands in reply order, whose length the byte budget limits. The reader appends to it, and the
    /// reply writer takes the command after <see cref="_written"/>.
    /// </summary>
    private PipelinedCommand? _first, _written, _last;

    /// <summary>The timestamp of the reader's pass; null between passes.</summary>
    private long? _passBegan;

    private long _repliesWritten;
    private volatile bool _isComplete;

    /// <summary>
    /// Incremented before and after a flush that must wait. While it is odd, the client has replies to read.
    /// </summary>
    private long _flushes;

    public CommandQueue Queued { get; init; } = new(
        new ConnectionTurns(gate: null, ThreadPoolQueue.Instance), queue ?? ThreadPoolQueue.Instance, session.Runtime.Time);

    public RequestTally Outcomes { get; init; } = Uncounted;

    /// <summary>The reply writer calls it whenever it has written some replies.</summary>
    public Action? OnReplies { get; set; }

    public RetryCodes RetryCodes { get; } = new(session);

    internal TimeProvider Time { get; } = session.Runtime.Time;

    internal PortFailures? Failures => session.Runtime.Failures;

    private ConnectionTurns Turns => Queued.Turns;

    private PipelinedCommand? NextToWrite => _written is null ? Volatile.Read(ref _first) : _written.Next;

    private WakeSignal HasOutput => _pushes.HasOutput;

    private long QueuedBytes => session.Transaction?.Bytes ?? 0;

    private long MaxBytesInFlight => (session.IsAuthenticated ? limits : RespLimits.BeforeAuthentication).MaxBytesInFlight;

    /// <summary>Reserves the node's memory for a command that is still arriving, waiting if necessary.</summary>
    /// <exception cref="ConnectionAbortedException">The client does not read its replies.</exception>
    public ValueTask ReserveInput(long bytes, CancellationToken closed) =>
        Await(memory.Take(0, bytes + QueuedBytes, closed), closed);

    /// <summary>Begins the pass over the commands that were read at a timestamp.</summary>
    public void BeginPass(long timestamp, long bytes)
    {
        _passBegan = timestamp;
        Turns.OnRead(bytes, isIdle: Volatile.Read(ref _written) == _last);
    }

    /// <summary>Ends the pass, before the reader waits or does anything slow.</summary>
    public void EndPass()
    {
        _passBegan = null;
        memory.EndPass();
    }

    /// <summary>
    /// Starts a command, waiting for capacity if necessary. Returns false if the connection must end after this command.
    /// </summary>
    /// <param name="command">The next command.</param>
    /// <param name="hasMoreInput">Whether input has arrived behind it.</param>
    /// <param name="closed">Cancels the wait.</param>
    /// <exception cref="ConnectionAbortedException">The client does not read its replies.</exception>
    public ValueTask<bool> Begin(RespCommand command, bool hasMoreInput, CancellationToken closed)
    {
        if (session.IsClosing) return new(false);
        Turns.OnCommand(hasMoreInput);
        if (session.ReplyMode >= ReplyMode.SkipsNext)
            session.ReplyMode = session.ReplyMode == ReplyMode.Skips ? ReplyMode.On : ReplyMode.Skips;
        if (!session.Purpose.IsData) session.Purpose.OnCommand(command);
        var (known, statistics) = _recent.Find(command);
        var refused = commands.Refusal(known, command, session);
        var info = refused is null ? known : null;

        // Only success clears this, so it also covers the refusals that never reach the command. Inside MULTI, the refusal
        // discards the whole transaction instead.
        if (command.Name == "KV.USE" && session.Transaction is not { IsOpen: true }) session.LacksBucket = true;
        session.HasWritten |= info is { IsWrite: true };
        session.Activity.LastCommand = statistics?.Name;
        // Refuse an oversized value first, so that it is not held while waiting for capacity.
        var argumentBytes = BytesOf(command.Arguments);
        refused ??= RestoreCommands.TooLarge(command, limits) ?? CheckSizes(info!, command.Arguments, argumentBytes);
        var open = session.Transaction is { IsOpen: true } ? session.Transaction : null;
        if ((open?.Take(command, info, refused, session.Database) ?? refused) is { } reply)
            return Answer(info?.Name ?? "unknown", statistics, reply, closed);

        var toExecute = open is not null && command.Name == "EXEC" ? open : null;
        if (toExecute is not null)
        {
            session.Transaction = null;
            argumentBytes = toExecute.Bytes;
        }
        var keys = toExecute?.Commands.Count ?? info!.Keys.CountOf(command.Arguments.Count);
        var slots = toExecute is null ? SlotsOf(info!, command.Arguments) : SlotsOf(toExecute);
        var bytes = ConnectionMemory.ReservationFor(argumentBytes, keys);
        var admitted = new Admitted(command, info!, statistics, toExecute, keys, argumentBytes, slots, bytes, hasMoreInput);
        return info!.TryStart is not null && session.Transaction is null && memory.Fits(slots, bytes, MaxBytesInFlight)
            && memory.TryTake(bytes, hasMoreInput)
            ? Start(admitted, _passBegan ??= Time.GetTimestamp(), closed)
            : StartOutsidePass(admitted, closed);
    }

    /// <summary>Signals that no more commands will arrive, and ends the wait of a blocked command.</summary>
    public void Complete()
    {
        _isComplete = true;
        session.Blocking?.Interrupt(Interruption.Closed);
        HasOutput.Set();
    }

    /// <summary>
    /// Writes replies in order, and flushes when the next is not ready. Ends after the last one, or when the client closes
    /// the connection.
    /// </summary>
    public async Task WriteReplies(CancellationToken closed)
    {
        await using var wakesOnClose = closed.Register(HasOutput.Set);
        while (true)
        {
            closed.ThrowIfCancellationRequested();
            var isLast = _isComplete;
            while (true)
            {
                memory.Settle(WriteReady());
                // Read first: the pushes that precede a reply were all added before its command entered the pipeline.
                var next = NextToWrite;
                if (_pushes.Bytes > 0 && !await WritePushes(next, closed)) return;
                if (next?.Waiting is { } waiting)
                {
                    if (!await Flush(closed)) return;
                    await waiting.WaitInTurn(closed);
                    continue;
                }
                if (next is not { IsFinished: true }) break;
                if (!await Write(next, closed)) return;
            }
            if ((output.UnflushedBytes > 0 && !await Flush(closed)) || (isLast && NextToWrite is null)) return;
            memory.DeferReleases();
            await HasOutput.Wait();
        }
    }

    /// <summary>
    /// Continues in place of the reply writer after the client has left, until the accepted commands have finished. They need the
    /// memory that the replies before them hold.
    /// </summary>
    public async Task DiscardReplies()
    {
        while (NextToWrite is { } next)
        {
            if (next.Waiting is { } waiting) await waiting.WaitInTurn(CancellationToken.None);
            else if (!next.IsFinished) await HasOutput.Wait();
            else Discard(next);
        }
    }

    internal CommandReplies NewReplies(PipelinedCommand command, BlockingCommand? blocking) => new(memory, HasOutput, Turns)
    {
        Blocking = blocking,
        Deadline = command.MemoryDeadline,
        OutlivesClient = command.OutlivesClient,
    };

    /// <summary>Replaces a command's reservation with the size of its reply, and logs it if it was slow.</summary>
    internal void Charge(PipelinedCommand command, RespReply reply)
    {
        if (command.Origin is { Partitions: > 1 })
            metrics.CrossPartition.Add(1, new KeyValuePair<string, object?>("command", command.Name));
        if (command.Sent is not null) session.Statistics.SlowLog.Observe(session, command);
        command.Sent = null;
        SetReservation(command, CommandSize + reply.Size + (command.OwnInvalidation?.Size ?? 0));
        session.Activity.ChangeUnsent(1, command.NodeBytes);
    }

    internal void OnFinished() => HasOutput.Set();

    internal void OnBlocked(PipelinedCommand command)
    {
        SetReservation(command, command.ArgumentBytes > CommandScope.LargeBytes ? command.ArgumentBytes : 0);
        command.Block();
        HasOutput.Set();
    }

    /// <summary>Replies to a command that is refused or queued.</summary>
    private async ValueTask<bool> Answer(string name, CommandStatistics? statistics, RespReply reply, CancellationToken closed)
    {
        EndPass();
        var size = CommandSize + reply.Size;
        await WaitUntilFits(0, size, closed);
        await Await(memory.Take(size, QueuedBytes, closed), closed);
        Enqueue(new PipelinedCommand(this, name, session.Version, Time.GetTimestamp())
        {
            NodeBytes = size, Statistics = statistics, IsRejected = reply is RespReply.Error,
            IsSilent = session.ReplyMode != ReplyMode.On,
        }).Finish(reply);
        return true;
    }

    /// <summary>Starts a command that may have to wait for capacity, or may run for long on the reader's thread.</summary>
    private async ValueTask<bool> StartOutsidePass(Admitted admitted, CancellationToken closed)
    {
        EndPass();
        await WaitUntilFits(admitted.Slots, admitted.Bytes, closed);
        await Await(memory.Take(admitted.Bytes, QueuedBytes, closed), closed);
        return await Start(admitted, Time.GetTimestamp(), closed);
    }

    /// <summary>Starts a command whose memory is reserved.</summary>
    private ValueTask<bool> Start(in Admitted admitted, long timestamp, CancellationToken closed)
    {
        var command = admitted.Command;
        var info = admitted.Info;
        var argumentBytes = admitted.ArgumentBytes;
        memory.ChangeSlots(admitted.Slots);
        var next = new PipelinedCommand(this, info.Name, session.Version, timestamp)
        {
            Slots = admitted.Slots, NodeBytes = admitted.Bytes, ArgumentBytes = argumentBytes,
            Statistics = admitted.Statistics, Sent = command,
            IsSilent = session.ReplyMode != ReplyMode.On && info.Pushes == PushEffect.None,
        };
        var request = new RespRequest(session, session.Selected, command.Name, command.Arguments, closed)
        {
            Transaction = admitted.Transaction, IsTracked = session.Tracking?.OnCommand(command.Name) == true,
            Blocking = info.MayBlock?.Invoke(command.Arguments) == true ? session.Blocking = new(this, next) : null,
        };
        // Nothing would interrupt a wait that begins after the connection has ended, and it would take an element.
        if (request.Blocking is not null && (_isComplete || closed.IsCancellationRequested)) return new(false);
        if (!session.Statistics.Monitors.IsEmpty) session.Statistics.Monitors.OnCommand(session, command, admitted.Transaction);
        if (info.Pushes != PushEffect.None) return ChangePushes(next, info, request);
        if (info.Has(CommandFlags.ChangesSession)) return ChangeSession(next, info, request);
        if (session.Tracking is not null) next.OwnInvalidation = TrackedCommands.OwnInvalidationOf(info, request);
        Enqueue(next);
        var scope = CommandScope.Of(next, info, request, commands);
        if (scope.Company == CommandScope.Sharing.Unordered)
        {
            next.Execute(info, request);
            return new(true);
        }

        var room = Queued.Add(ToQueue(next, admitted, request, scope), admitted.HasMoreInput);
        return room is { IsCompleted: false } ? ContinueAfter(room, closed) : new(true);
    }

    private async ValueTask<bool> ContinueAfter(Task room, CancellationToken closed)
    {
        EndPass();
        await WaitFor(room, closed);
        return true;
    }

    private QueuedCommand ToQueue(PipelinedCommand command, in Admitted admitted, in RespRequest request, CommandScope scope)
    {
        var info = admitted.Info;
        var mayShare = scope.Reach == CommandScope.Extent.FirstArgument && info.MayShareRequest?.Invoke(request) == true
            && Queued.Sequences?.MayShare(request.Bucket, new Invocation(request.Name, request.Arguments)) == true;
        if (!mayShare && command.Slots < SlotsOfDependent)
        {
            memory.ChangeSlots(SlotsOfDependent - command.Slots);
            command.Slots = SlotsOfDependent;
        }

        var sendsRequest = admitted.Slots > 1 || request.Blocking is not null || scope.Reach != CommandScope.Extent.None;
        var cost = Math.Clamp(admitted.Keys, sendsRequest ? 1 : 0, ConnectionTurns.MaxCost);
        return new QueuedCommand(command, info, request, scope)
        {
            Cost = cost,
            IsSingle = Turns.IsSingle,
            HasMoreInput = admitted.HasMoreInput,
            MayShareRequest = mayShare,
        };
    }

    private async ValueTask<bool> ChangeSession(PipelinedCommand command, RespCommandInfo info, RespRequest request)
    {
        await Queued.AddForReader(command, info, request, overlaps: false).WaitAsync(request.Cancelled);
        var result = await info.Execute(request);
        // The reply to HELLO is in the version that it has selected.
        command.Version = session.Version;
        command.IsSilent = session.ReplyMode != ReplyMode.On;
        Enqueue(command).Finish(result.Reply);
        return !result.CloseAfter;
    }

    /// <summary>The moment at which the command enters the pipeline places its reply among the pushes.</summary>
    private async ValueTask<bool> ChangePushes(PipelinedCommand command, RespCommandInfo info, RespRequest request)
    {
        await Queued.AddForReader(command, info, request, overlaps: true).WaitAsync(request.Cancelled);
        if (info.Pushes == PushEffect.Starts) Enqueue(command);
        command.Execute(info, request);
        if (info.Pushes == PushEffect.Ends) Enqueue(command);
        HasOutput.Set();
        return true;
    }

    /// <summary>Writes the scalar replies that are next, until a buffer is full. Returns the memory that they held.</summary>
    private long WriteReady()
    {
        var command = NextToWrite;
        if (command is not { IsFinished: true, IsSilent: false }) return 0;
        var buffer = output.GetSpan();
        var now = Time.GetTimestamp();
        var length = 0;
        var count = 0;
        var bytes = 0L;
        while (command is { IsFinished: true, IsSilent: false } && _pushes.Bytes == 0 && command.Result is { } reply)
        {
            var written = RespWriter.TryWriteScalar(buffer[length..], reply, command.Version);
            if (written <= 0) break;
            RetryCodes.OnReply();
            OnWritten(command, command.TakeReply(), now);
            length += written;
            count++;
            bytes += command.NodeBytes;
            command = command.Next;
        }
        output.Advance(length);
        if (count > 0) Release(count, bytes);
        return bytes;
    }

    /// <summary>Writes the first command's reply, releases its budget, and records its statistics.</summary>
    private async ValueTask<bool> Write(PipelinedCommand command, CancellationToken closed)
    {
        var reply = command.TakeReply();
        if (!command.IsSilent && reply is RespReply.Error error && RetryCodes.RepeatsPipeline(error))
            reply = await RetryCodes.Choose(command, error, closed);
        RetryCodes.OnReply();
        if (command.OwnInvalidation is { } invalidation && _pushes.HasLaterThan(_repliesWritten + 1))
            output.Write(invalidation.In(command.Version).Span);
        if (!command.IsSilent && !await Write(reply, command.Version, closed)) return false;
        OnWritten(command, reply, Time.GetTimestamp());
        Release(1, command.NodeBytes);
        memory.Settle(command.NodeBytes);
        return true;
    }

    private void Discard(PipelinedCommand command)
    {
        PassOver(command);
        command.DropReply();
        memory.Settle(command.NodeBytes);
    }

    private void PassOver(PipelinedCommand command)
    {
        // Otherwise an old command that is still referenced would keep all later ones alive.
        _written?.Next = null;
        _first = null;
        _written = command;
        command.OwnInvalidation = null;
    }

    private void OnWritten(PipelinedCommand command, RespReply reply, long now)
    {
        PassOver(command);
        var errorCode = (reply as RespReply.Error)?.Code;
        // The command may have finished after its pass has read the clock.
        var elapsed = Time.GetElapsedTime(command.StartedAt, now);
        if (command.HasBlocked || elapsed < command.Duration) elapsed = command.Duration;
        metrics.Answered(command.Name, elapsed, errorCode is not null);
        session.Statistics.RecordReply(command.Statistics, command.IsRejected ? null : command.Duration, errorCode);
        if (!command.IsRejected && errorCode is null) command.Statistics?.RecordLookups(reply);
    }

    /// <summary>Counts written replies.</summary>
    private void Release(int replies, long bytes)
    {
        _repliesWritten += replies;
        session.Activity.ChangeUnsent(-replies, -bytes);
        session.Statistics.CountReplies(replies);
        OnReplies?.Invoke();
    }

    /// <summary>
    /// Writes a reply. A long array or string is flushed in parts. Returns false when <see cref="Flush"/> does.
    /// </summary>
    private async ValueTask<bool> Write(RespReply reply, RespVersion version, CancellationToken closed)
    {
        if (reply is RespReply.Marked marked && version == RespVersion.Resp2) reply = marked.Plain;
        if (reply is RespReply.Bulk { Bytes.Length: >= SocketOutput.MinSharedBytes } large)
            return await WriteInParts(large, closed);
        if (reply is RespReply.Streamed streamed) return await WriteInParts(streamed, closed);
        if (reply is not RespReply.Array { Items: not PackedBulks } array)
        {
            RespWriter.Write(output, reply, version);
            return output.UnflushedBytes < FlushBytes || await Flush(closed);
        }
        RespWriter.WriteCount(output, array);
        foreach (var item in array.Items)
        {
            if (!await Write(item, version, closed)) return false;
        }
        return true;
    }

    /// <summary>Writes the pushes that are due, in the protocol version of the last reply.</summary>
    private async ValueTask<bool> WritePushes(PipelinedCommand? next, CancellationToken closed)
    {
        var version = _written?.Version ?? RespVersion.Resp2;
        while (true)
        {
            _pushes.Take(_batch, FlushBytes, _repliesWritten, next);
            if (_batch.Count == 0) return true;
            if (_batch[0].Size <= FlushBytes) WriteBatch(version);
            else if (!await WriteInParts(_batch[0].In(version), closed)) return false;
            _batch.Clear();
            if (output.UnflushedBytes >= FlushBytes && !await Flush(closed)) return false;
        }
    }

    /// <summary>Copies the pushes into one buffer, because each buffer of the output costs a system call.</summary>
    private void WriteBatch(RespVersion version)
    {
        var length = 0;
        foreach (var push in _batch) length += push.In(version).Length;
        var rest = output.GetSpan(length);
        foreach (var push in _batch)
        {
            var bytes = push.In(version).Span;
            bytes.CopyTo(rest);
            rest = rest[bytes.Length..];
        }
        output.Advance(length);
    }

    private async ValueTask<bool> WriteInParts(RespReply.Bulk bulk, CancellationToken closed)
    {
        RespWriter.WriteLength(output, bulk);
        if (!await WriteInParts(bulk.Bytes, closed)) return false;
        RespWriter.WriteEnd(output);

        // The output may refer to the value, which must stay charged to the connection for as long as it is in memory.
        return await Flush(closed);
    }

    private async ValueTask<bool> WriteInParts(RespReply.Streamed streamed, CancellationToken closed)
    {
        await foreach (var chunk in streamed.Chunks.WithCancellation(closed))
        {
            if (!await WriteInParts(chunk, closed)) return false;

            // The output may refer to a long chunk, whose bytes the producer reuses.
            var mustFlush = chunk.Length >= SocketOutput.MinSharedBytes || output.UnflushedBytes >= FlushBytes;
            if (mustFlush && !await Flush(closed)) return false;
        }
        return true;
    }

    /// <summary>Each flush that completes shows that a slow client is still reading.</summary>
    private async ValueTask<bool> WriteInParts(ReadOnlyMemory<byte> rest, CancellationToken closed)
    {
        for (; rest.Length > FlushBytes; rest = rest[FlushBytes..])
        {
            WriteShared(rest[..FlushBytes]);
            if (!await Flush(closed)) return false;
        }
        WriteShared(rest);
        return true;
    }

    private void WriteShared(ReadOnlyMemory<byte> bytes)
    {
        if (output is SocketOutput socket) socket.WriteShared(bytes);
        else output.Write(bytes.Span);
    }

    private ValueTask WaitUntilFits(int slots, long bytes, CancellationToken closed) =>
        Await(memory.WaitUntilFits(slots, bytes, MaxBytesInFlight, _queue, closed), closed);

    private ValueTask Await(ValueTask room, CancellationToken closed) =>
        room.IsCompletedSuccessfully ? room : new ValueTask(WaitFor(room.AsTask(), closed));

    private async Task WaitFor(Task room, CancellationToken closed)
    {
        while (true)
        {
            var flushes = Volatile.Read(ref _flushes);
            try
            {
                await room.WaitAsync(limits.ReadsWithin, Time, closed);
                return;
            }
            catch (TimeoutException)
            {
                if (flushes % 2 == 1 && flushes == Volatile.Read(ref _flushes))
                    throw new ConnectionAbortedException("The client sends commands and leaves their replies unread.");
            }
        }
    }

    private void SetReservation(PipelinedCommand command, long bytes)
    {
        memory.Change(bytes - command.NodeBytes);
        memory.ChangeSlots(-command.Slots);
        command.NodeBytes = bytes;
        command.Slots = 0;
    }

    private PipelinedCommand Enqueue(PipelinedCommand command)
    {
        _pushes.OnCommand();
        if (_last is null) Volatile.Write(ref _first, command);
        else _last.Next = command;
        return _last = command;
    }

    private RespReply.Error? CheckSizes(RespCommandInfo info, IReadOnlyList<ReadOnlyMemory<byte>> arguments, long totalBytes)
    {
        if (totalBytes <= limits.MaxValueBytes) return null;
        var tooLarge = memory.TooLarge(totalBytes, info.Keys.CountOf(arguments.Count));
        // The payload of RESTORE holds many values.
        if (!info.IsWrite || RestoreCommands.Includes(info.Name)) return tooLarge;
        for (var i = 0; i < arguments.Count; i++)
        {
            if (arguments[i].Length > limits.MaxValueBytes && !info.Keys.IsKey(i + 1, arguments.Count))
                return RespArguments.TooLarge(arguments[i].Length, limits.MaxValueBytes);
        }
        return tooLarge;
    }

    /// <summary>Returns the part of <see cref="RespLimits.MaxInFlight"/> that a command takes.</summary>
    private int SlotsOf(RespCommandInfo info, IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        info.Has(CommandFlags.TouchesAnyKey) ? limits.MaxInFlight / 2
        : info.Has(CommandFlags.CountsKeys) ? limits.MaxInFlight / RespLimits.MaxScriptsInFlight
        : info.Has(CommandFlags.Many) || (info.Has(CommandFlags.ManyIfCounted) && arguments.Count > 1)
            ? limits.MaxInFlight / RespLimits.MaxRangesInFlight
        : Math.Clamp(info.Keys.CountOf(arguments.Count), 1, limits.MaxInFlight / 2);

    private int SlotsOf(RespTransaction transaction) =>
        Math.Min(1 + transaction.Commands.Sum(step => SlotsOf(step.Info, step.Command.Arguments)), limits.MaxInFlight / 2);

    /// <summary>Flushes the output. Returns false if the connection is closed.</summary>
    private ValueTask<bool> Flush(CancellationToken closed)
    {
        session.Statistics.RecordWrite(output.UnflushedBytes);
        var flush = output.FlushAsync(closed);
        return flush.IsCompletedSuccessfully ? new(!flush.Result.IsCompleted) : AwaitClient(flush);
    }

    private async ValueTask<bool> AwaitClient(ValueTask<FlushResult> flush)
    {
        Volatile.Write(ref _flushes, _flushes + 1);
        var flushed = await memory.AwaitClient(flush, _cancelFlush);
        Volatile.Write(ref _flushes, _flushes + 1);
        return !flushed.IsCompleted;
    }

    private static long BytesOf(IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var bytes = 0L;
        for (var i = arguments.Count - 1; i >= 0; i--) bytes += ArgumentSize + arguments[i].Length;
        return bytes;
    }

    /// <summary>A command that may run once its memory is reserved.</summary>
    private readonly record struct Admitted(
        RespCommand Command, RespCommandInfo Info, CommandStatistics? Statistics, RespTransaction? Transaction, int Keys,
        long ArgumentBytes, int Slots, long Bytes, bool HasMoreInput);
}
