using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using KvStore.Node.Actors;
using KvStore.Ports;
using KvStore.Ports.Runtime;
using KvStore.Redis.Server.Ordering;
using KvStore.Redis.Server.Slots;
using KvStore.Transport.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace KvStore.Redis.Server;

/// <summary>
/// Serves a Redis connection: reads its commands and passes them to a <see cref="RespPipeline"/>.
/// <para>Owner: Kestrel, which calls <see cref="OnConnectedAsync"/> once per connection. Instances hold no connection
/// state.</para>
/// Invariants:
/// <list type="number">
/// <item>A client that does not read its replies stalls only its own commands. If it holds memory that others wait for, it is
/// disconnected (<see cref="RespLimits.StallsWithin"/>).</item>
/// <item>Invalid RESP gets one error, after all earlier replies; then the connection is closed.</item>
/// <item>Until it authenticates, a connection has small limits: <see cref="RespLimits.BeforeAuthentication"/>.</item>
/// <item>When the node stops, no more commands are accepted. Accepted ones get their replies; then the connection is
/// closed.</item>
/// <item>Behind a blocked command, input is read but not parsed, so that a disconnect ends the wait.</item>
/// <item>An exception in any of a connection's commands ends that connection, and releases what it holds.</item>
/// </list>
/// </summary>
internal sealed class RespConnectionHandler(RespListener listener, RespLimits limits, ListenerMetrics metrics) : ConnectionHandler
{
    private static readonly TimeSpan RepliesArriveWithin = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest wait for the next reply to a client that has closed its sending side, as socat does.</summary>
    private static readonly TimeSpan HalfOpenFor = TimeSpan.FromSeconds(1);

    private static readonly RespReply.Error Full =
        new("ERR", "max number of clients reached; nothing was done, try another node");

    private TimeProvider Time => listener.Connections.Runtime.Time;

    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        var output = connection.Transport.Output;
        var peer = connection.RemoteEndPoint?.ToString() ?? "?";
        var local = connection.LocalEndPoint as IPEndPoint;
        var socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;
        if (listener.Connections.TryEnter(peer, local, socket?.Handle ?? -1, Abort) is not { } session)
        {
            await Refuse(output, Full);
            return;
        }
        if (connection.Features.Get<SlotDirectory>() is { } slots) session.Slots = new SlotClient(slots);
        if (session.Slots is not null || listener.Failover is not { MasterName.Length: > 0 }) session.Purpose.AssumeData();
        using var gone = new CancellationTokenSource(Timeout.InfiniteTimeSpan, Time);
        using var endsOnClose = connection.ConnectionClosed.Register(gone.Cancel);
        var input = connection.Transport.Input;
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested
            ?? CancellationToken.None;
        // On shutdown, cancel the pending read: a client may be idle for hours.
        using var endsReading = stopping.Register(input.CancelPendingRead);
        using var endsWaiting = stopping.Register(() => session.Blocking?.Interrupt(Interruption.Closed));
        try
        {
            session.Login.Caller = listener.Accounts.CallerAt(
                connection.RemoteEndPoint, connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate);
            if (await listener.Accounts.Begin(session) is { } notYet) await Refuse(output, notYet);
            else await Serve(session, socket, input, output, gone, stopping);
        }
        catch (Exception left) when (Disconnects.Include(left))
        {
            // Disconnecting in the middle of a request is normal and is not reported. A client that does not read is aborted,
            // because its unsent replies would keep the connection open.
            if (left is ConnectionAbortedException unread) connection.Abort(unread);
            // Discards the unsent replies, which Kestrel's TLS layer would otherwise try to send again.
            await output.CompleteAsync(left);
        }
        catch (Exception failure) when (session.Runtime.Failures is { } failures)
        {
            failures.Report(PortFailures.Resp, failure);
            Abort();
            await output.CompleteAsync(failure);
        }
        finally
        {
            listener.Connections.Leave(session);
        }

        void Abort() => connection.Abort(new ConnectionAbortedException("The node has closed the connection."));
    }

    private static async Task Refuse(PipeWriter output, RespReply.Error error)
    {
        RespWriter.Write(output, error, RespVersion.Resp2);
        try
        {
            await output.FlushAsync();
        }
        catch (IOException left)
        {
            await output.CompleteAsync(left);
        }
    }

    private async Task Serve(
        RespSession session, Socket? socket, PipeReader input, PipeWriter output, CancellationTokenSource gone,
        CancellationToken stopping)
    {
        var memory = new ConnectionMemory(limits, Time);
        var gateway = listener.Spaces.Gateway;
        var pipeline = new RespPipeline(listener.Commands, session, output, limits, memory, metrics, gateway.Queue)
        {
            Queued = new CommandQueue(new ConnectionTurns(gateway.Admission, gateway.Queue, socket), gateway.Queue, Time)
            {
                Latches = gateway.Latches,
                Sequences = listener.Spaces.Sequences,
            },
            Outcomes = gateway.Requests.Resp,
        };
        var replies = pipeline.WriteReplies(gone.Token);
        var commands = ReadCommands(session, input, pipeline, memory, gone, stopping);
        try
        {
            // Wait until the client stops sending, the node stops accepting commands, or the client closes the connection.
            var first = await Task.WhenAny(commands, replies);
            var unreadable = first.Exception?.InnerException as RespProtocolException;
            if (unreadable is null) await first;
            pipeline.Complete();
            await replies;
            if (unreadable is not null)
            {
                RespWriter.Write(output, new RespReply.Error("ERR", unreadable.Message), session.Version);
                await output.FlushAsync(gone.Token);
            }
            if (commands.IsCompleted && (unreadable is not null || stopping.IsCancellationRequested))
                await LetRepliesArrive(input, gone.Token);
        }
        finally
        {
            pipeline.Complete();
            // The pipes' buffers return to a pool with the connection, so nothing may use them afterwards.
            await gone.CancelAsync();
            await Task.WhenAll(commands, replies).IgnoringFailure();
            _ = FinishWithoutClient(pipeline, memory);
        }
    }

    private static async Task FinishWithoutClient(RespPipeline pipeline, ConnectionMemory memory)
    {
        using (memory)
        {
            memory.OnDisconnected();
            await pipeline.DiscardReplies();
        }
    }

    /// <summary>
    /// Briefly reads and discards input, so that the last replies are delivered. Closing a socket with unread bytes resets the
    /// connection, which drops any output that has not left this machine.
    /// </summary>
    private async Task LetRepliesArrive(PipeReader input, CancellationToken gone)
    {
        using var enough = new CancellationTokenSource(RepliesArriveWithin, Time);
        using var endsOnClose = gone.Register(enough.Cancel);
        try
        {
            ReadResult read;
            do
            {
                read = await input.ReadAsync(enough.Token);
                input.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted);
        }
        catch (OperationCanceledException) when (!gone.IsCancellationRequested)
        {
            // The grace period is over, so a reset is acceptable.
        }
    }

    private async Task ReadCommands(
        RespSession session, PipeReader input, RespPipeline pipeline, ConnectionMemory memory, CancellationTokenSource gone,
        CancellationToken stopping)
    {
        var cancelRead = input.CancelPendingRead;
        var reader = new RespCommandReader(session.IsAuthenticated ? limits : RespLimits.BeforeAuthentication);
        var wasAuthenticated = session.IsAuthenticated;
        BlockingCommand? holder = null;
        while (true)
        {
            var waiting = holder is null ? 0 : session.Activity.UnparsedBytes;
            await pipeline.ReserveInput(reader.PendingBytes + waiting, gone.Token);
            var read = await memory.AwaitInput(
                waiting == 0 ? input.ReadAsync(gone.Token) : ReadBehind(holder!, input, waiting, gone.Token), cancelRead);
            var buffer = read.Buffer;
            if (!buffer.IsEmpty) pipeline.RetryCodes.OnInput();
            pipeline.BeginPass(session.Activity.LastReadAt = Time.GetTimestamp(), buffer.Length);
            if (buffer.Length > session.Activity.UnparsedBytes)
                session.Statistics.RecordRead(buffer.Length - session.Activity.UnparsedBytes);
            try
            {
                while ((holder = session.Blocking is { HoldsConnection: true } blocking ? blocking : null) is null
                    && !stopping.IsCancellationRequested && !buffer.IsEmpty && reader.TryRead(ref buffer, out var command))
                {
                    var hasMoreInput = !buffer.IsEmpty;
                    pipeline.RetryCodes.OnCommand(hasMoreInput);
                    if (!await pipeline.Begin(command, hasMoreInput, gone.Token)) return;
                    if (session.IsAuthenticated == wasAuthenticated) continue;
                    wasAuthenticated = session.IsAuthenticated;
                    reader = new RespCommandReader(wasAuthenticated ? limits : RespLimits.BeforeAuthentication);
                }
            }
            finally
            {
                pipeline.EndPass();
                session.Activity.UnparsedBytes = buffer.Length;
                input.AdvanceTo(buffer.Start, buffer.End);
            }
            if (read.IsCompleted)
            {
                pipeline.OnReplies = () => gone.CancelAfter(HalfOpenFor);
                gone.CancelAfter(HalfOpenFor);
            }
            if (stopping.IsCancellationRequested || session.IsClosing) return;
            if (!read.IsCompleted) continue;
            if (holder is null) return;
            // The commands behind it still run if it finishes without waiting.
            holder.Interrupt(Interruption.Closed);
            await holder.End.WaitAsync(gone.Token);
            if (holder.HoldsConnection) return;
        }
    }

    /// <summary>Reads while input waits behind a command. Returns when more arrives, or when the command has finished.</summary>
    private async ValueTask<ReadResult> ReadBehind(
        BlockingCommand holder, PipeReader input, long waiting, CancellationToken gone)
    {
        if (waiting >= limits.MaxReadAheadBytes) await holder.End.WaitAsync(gone);
        var read = input.ReadAsync(gone).AsTask();
        if (await Task.WhenAny(read, holder.End) != read) input.CancelPendingRead();
        return await read;
    }
}
