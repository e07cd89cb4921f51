using KvStore.Commands.Codecs;
using KvStore.Listeners.Resp.Commands;
using KvStore.Listeners.Runtime;
using KvStore.Node.Memory;
using KvStore.Node.Settings;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Listeners.Resp;

/// <summary>
/// One connection's share of the node's <see cref="RequestMemory"/>. Reserving the largest possible reply, as the connection's
/// own <see cref="ByteBudget"/> does, would allow only a few commands on the whole node. So it reserves by the sizes that the
/// connection has recently sent and received. A read whose reply turns out not to fit is repeated once its memory is reserved.
/// The connection's reader takes the memory of commands, and its writer that of repeats. Any thread may release it.
/// </summary>
internal sealed class ConnectionMemory(RespLimits limits, TimeProvider? time = null) : IDisposable
{
    private static readonly RespReply.Error ReplyLost = new(
        "UNKNOWN", "the command was done, but this node has no memory for its reply: read the key to find out");

    /// <summary>About what the node holds for a small command.</summary>
    private const int MinCommandBytes = 4 * 1024;

    /// <summary>A smaller incomplete command is not charged. It includes every command before authentication.</summary>
    private const int FreeInputBytes = 64 * 1024;

    /// <summary>A read holds the value of each replica in its quorum.</summary>
    private const int CopiesOfRead = 2;

    /// <summary>The expected size falls by this fraction with each smaller reply.</summary>
    private const int Decay = 8;

    /// <summary>Taken ahead for a run of commands, so that the run takes the node's lock once.</summary>
    private const int RunBytes = 64 * MinCommandBytes;

    private readonly RequestMemory.Share? _share = limits.Memory?.Open();

    /// <summary>One reply may reserve only so much, or a long MGET of small values would wait for all other commands.</summary>
    private readonly long _maxReply = limits.Memory?.Limit / 16 ?? 0;

    private readonly ReplyEstimate _replies = new(Decay);

    /// <summary>The bytes that were taken ahead and are unused, and those that await <see cref="Settle"/>.</summary>
    private long _spare, _released;

    private bool _isDeferring;

    /// <summary>The size that the connection's own budget reserves for a value that has not been read yet.</summary>
    public long ValueBytes => Math.Max(ReplyEstimate.InitialBytes, _replies.Bytes);

    /// <summary>A new connection's estimate is high, so the node's applies if that is lower.</summary>
    private long ExpectedBytes => Math.Min(_replies.Bytes, limits.Memory?.Replies.Bytes ?? long.MaxValue);

    /// <summary>Returns the bytes to reserve for a command.</summary>
    /// <param name="argumentBytes">The size of its arguments.</param>
    /// <param name="keys">The number of its keys.</param>
    /// <param name="largestReply">The size of its largest reply.</param>
    public long ReservationFor(long argumentBytes, int keys, long largestReply)
    {
        var expected = ExpectedBytes;
        var reply = Math.Min(largestReply, Math.Max(expected, Math.Min(_maxReply, keys * expected)));
        return Math.Max(MinCommandBytes, CopiesOf(argumentBytes, keys) + (CopiesOfRead * reply));
    }

    /// <summary>Returns the error for a command that the node could not run even alone, or null.</summary>
    public RespReply.Error? TooLarge(long argumentBytes, int keys) =>
        limits.Memory is { } node && CopiesOf(argumentBytes, keys) > node.MaxRequestBytes
            ? new RespReply.Error("ERR", $"the command {node.NeedsTooMuch("Nothing was changed")}")
            : null;

    /// <summary>Records the bytes per key of a finished command: of its reply or its arguments, whichever is larger.</summary>
    public void Observe(long bytes)
    {
        limits.Memory?.Replies.Observe(bytes);
        _replies.Observe(bytes);
    }

    /// <summary>
    /// Charges a large reply that exceeds its command's reservation. Returns 0, or the bytes with which a read must be repeated,
    /// because this node or the key's leader has had no memory for its reply.
    /// </summary>
    public long Accept(PipelinedCommand command, ref RespReply reply, long size)
    {
        if (_share is null) return 0;
        if (reply is RespReply.Error { Code: "BUSY" }) return command.MayRepeat ? _share.Node.Limit : 0;
        var missing = size - command.NodeBytes;
        if (size <= RequestMemory.SmallBytes || missing <= 0) return 0;
        // The overdraft covers one reply, and a pipeline may have many.
        if (_share.TryTake(missing, mayOverdraw: _share.Held <= command.NodeBytes)) command.NodeBytes = size;
        else if (command.MayRepeat) return CopiesOfRead * size;
        else if (ProcessMemory.Guard?.IsExhausted() == true) reply = ReplyLost;
        return 0;
    }

    /// <inheritdoc cref="RequestMemory.Share.TakeForReply"/>
    public ValueTask TakeForRepeat(long bytes, CancellationToken closed) => _share!.TakeForReply(bytes, closed);

    /// <inheritdoc cref="RequestMemory.Share.Take"/>
    public ValueTask Take(long bytes, long input, CancellationToken closed)
    {
        if (input <= FreeInputBytes) input = 0;
        return _share is null || (bytes == 0 && input == _share.Input) ? default : _share.Take(bytes, input, closed);
    }

    /// <summary>Reserves bytes if memory is plentiful. Call <see cref="EndRun"/> before the reader waits for anything.</summary>
    /// <param name="bytes">The bytes of a command.</param>
    /// <param name="expectsMore">Whether further commands follow at once.</param>
    public bool TryTake(long bytes, bool expectsMore)
    {
        if (_share is null) return true;
        if (_spare < bytes)
        {
            var wanted = bytes - _spare + (expectsMore ? RunBytes : 0);
            if (!_share.TryTakeAhead(wanted)) return false;
            _spare += wanted;
        }
        _spare -= bytes;
        return true;
    }

    /// <summary>Returns what was taken ahead and not used.</summary>
    public void EndRun()
    {
        if (_spare > 0) _share?.Change(-_spare);
        _spare = 0;
    }

    /// <summary>Adjusts a reservation. The caller then wakes the reply writer, which may have deferred releases.</summary>
    public void Change(long by)
    {
        if (by > 0)
        {
            _share?.Change(by);
            return;
        }
        Interlocked.Add(ref _released, -by);
        if (!Volatile.Read(ref _isDeferring)) Release(0);
    }

    /// <summary>Collects releases until <see cref="Settle"/>. Only for a writer that does not wait for its client.</summary>
    public void DeferReleases() => Volatile.Write(ref _isDeferring, true);

    /// <summary>Releases the collected bytes together with those of written replies.</summary>
    public void Settle(long written)
    {
        Volatile.Write(ref _isDeferring, false);
        Release(written);
    }

    /// <summary>Awaits a read from the client, which may stall only while it holds no memory for an incomplete command.</summary>
    /// <inheritdoc cref="AwaitClient"/>
    public ValueTask<T> AwaitInput<T>(ValueTask<T> operation, Action cancel) =>
        _share?.Input > 0 ? AwaitClient(operation, cancel) : operation;

    /// <summary>Awaits an operation that only the client can complete.</summary>
    /// <param name="operation">A read or a flush.</param>
    /// <param name="cancel">Makes the operation complete.</param>
    /// <exception cref="ConnectionAbortedException">The client has stalled, and holds memory that others need.</exception>
    public ValueTask<T> AwaitClient<T>(ValueTask<T> operation, Action cancel) =>
        _share is null || operation.IsCompleted ? operation : new ValueTask<T>(Watch(_share, operation.AsTask(), cancel));

    public void Dispose() => _share?.Dispose();

    /// <summary>A command on many keys that is too large to be atomic copies one window at a time.</summary>
    private static long CopiesOf(long argumentBytes, int keys) => argumentBytes + ((RequestMemory.CopiesOfWrite - 1)
        * (keys > 1 && argumentBytes > CommandLimits.MaxAtomicBytes ? ScatterGather.WindowBytes : argumentBytes));

    private void Release(long bytes)
    {
        bytes += Interlocked.Exchange(ref _released, 0);
        if (bytes > 0) _share?.Change(-bytes);
    }

    private async Task<T> Watch<T>(RequestMemory.Share share, Task<T> operation, Action cancel)
    {
        if (!await share.Stalls(operation, limits.StallsWithin, time ?? ListenerRuntime.Machine.Time)) return await operation;
        // The pipe must be idle before the connection returns its buffers.
        cancel();
        await operation.IgnoringFailure();
        throw new ConnectionAbortedException("The client has stalled, and holds memory that other clients need.");
    }
}
