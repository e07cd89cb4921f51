using KvStore.Node.Memory;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands.Codecs;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Redis.Server;

/// <summary>
/// One connection's share of the node's <see cref="RequestMemory"/>, and its limits on that share and on commands in flight.
/// The connection's reader takes the memory of commands, and its writer waits for that of replies. Any thread may release it.
/// </summary>
internal sealed class ConnectionMemory(RespLimits limits, TimeProvider? time = null) : IDisposable
{
    /// <summary>A smaller incomplete command is not charged. It includes every command before authentication.</summary>
    private const int FreeInputBytes = 64 * 1024;

    /// <summary>Taken ahead for a pass over the input, so that the pass takes the node's lock once.</summary>
    private const int PassBytes = 64 * RequestMemory.MinRequestBytes;

    private readonly RequestMemory.Share _share = (limits.Memory ?? RequestMemory.Unlimited()).Open();
    private readonly CancellationTokenSource _closed = new();
    private Waiter? _reader;
    private int _slots;

    /// <summary>The bytes that were taken ahead and are unused, and those that await <see cref="Settle"/>.</summary>
    private long _spare, _released;

    private bool _isDeferring;

    /// <summary>Is cancelled when the connection has ended.</summary>
    public CancellationToken Closed => _closed.Token;

    public bool IsContended => _share.Node.Waiting > 0;

    /// <summary>Returns the bytes to reserve for a command with arguments of this size.</summary>
    public static long ReservationFor(long argumentBytes, int keys) =>
        Math.Max(RequestMemory.MinRequestBytes, CopiesOf(argumentBytes, keys));

    /// <summary>Returns the error for a command that the node could not run even alone, or null.</summary>
    public RespReply.Error? TooLarge(long argumentBytes, int keys) =>
        limits.Memory is { } node && CopiesOf(argumentBytes, keys) > node.MaxRequestBytes
            ? new RespReply.Error("ERR", $"the command {node.NeedsTooMuch("Nothing was changed")}")
            : null;

    /// <summary>Whether a command fits into the connection's own limits, or would be alone.</summary>
    /// <param name="slots">The part of <see cref="RespLimits.MaxInFlight"/> that it takes.</param>
    /// <param name="bytes">Its reservation.</param>
    /// <param name="most">The limit on the connection's memory.</param>
    public bool Fits(int slots, long bytes, long most) => Volatile.Read(ref _slots) + slots <= limits.MaxInFlight
        && _share.Held - _share.Input - _spare is var held && (held <= 0 || held + bytes <= most);

    /// <summary>Waits until a command fits. The reader resumes as deferred work, and then finds room for many.</summary>
    public ValueTask WaitUntilFits(int slots, long bytes, long most, IWorkQueue queue, CancellationToken closed)
    {
        if (Fits(slots, bytes, most)) return default;
        var waiter = new Waiter((slots, bytes, most), queue);
        // Either a concurrent release sees the waiter, or this sees the release.
        Interlocked.Exchange(ref _reader, waiter);
        ResumeReader();
        return new ValueTask(waiter.Task.WaitAsync(closed));
    }

    public void ChangeSlots(int by)
    {
        Interlocked.Add(ref _slots, by);
        ResumeReader();
    }

    /// <summary>Reserves bytes if memory is plentiful, for the node and for the connection.</summary>
    public bool TryTakeForReply(long bytes) => _share.Held + bytes <= limits.MaxBytesInFlight && _share.TryTakeAhead(bytes);

    /// <inheritdoc cref="RequestMemory.Share.TakeForReply"/>
    public ValueTask TakeForReply(long bytes, CancellationToken closed) => _share.TakeForReply(bytes, closed);

    /// <inheritdoc cref="RequestMemory.Share.Take"/>
    public ValueTask Take(long bytes, long input, CancellationToken closed)
    {
        if (input <= FreeInputBytes) input = 0;
        return bytes == 0 && input == _share.Input ? default : _share.Take(bytes, input, closed);
    }

    /// <summary>Reserves bytes if memory is plentiful. Call <see cref="EndPass"/> before the reader waits for anything.</summary>
    /// <param name="bytes">The bytes of a command.</param>
    /// <param name="expectsMore">Whether further commands follow at once.</param>
    public bool TryTake(long bytes, bool expectsMore)
    {
        if (_spare < bytes)
        {
            var wanted = bytes - _spare + (expectsMore ? PassBytes : 0);
            if (!_share.TryTakeAhead(wanted)) return false;
            _spare += wanted;
        }
        _spare -= bytes;
        return true;
    }

    /// <summary>Returns what was taken ahead and not used.</summary>
    public void EndPass()
    {
        if (_spare > 0) _share.Change(-_spare);
        _spare = 0;
    }

    /// <summary>Adjusts a reservation. The caller then wakes the reply writer, which may have deferred releases.</summary>
    public void Change(long by)
    {
        if (by > 0)
        {
            _share.Change(by);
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
        _share.Input > 0 ? AwaitClient(operation, cancel) : operation;

    /// <summary>Awaits an operation that only the client can complete.</summary>
    /// <param name="operation">A read or a flush.</param>
    /// <param name="cancel">Makes the operation complete.</param>
    /// <exception cref="ConnectionAbortedException">The client has stalled, and holds memory that others need.</exception>
    public ValueTask<T> AwaitClient<T>(ValueTask<T> operation, Action cancel) =>
        operation.IsCompleted ? operation : new ValueTask<T>(Watch(_share, operation.AsTask(), cancel));

    /// <summary>Releases the memory of an incomplete command, and ends the waits of those that need their client.</summary>
    public void OnDisconnected()
    {
        Settle(_share.EndInput());
        _closed.Cancel();
    }

    public void Dispose()
    {
        _share.Dispose();
        _closed.Cancel();
    }

    /// <summary>A command on several keys that is too large to be atomic is refused before it is copied.</summary>
    private static long CopiesOf(long argumentBytes, int keys) => argumentBytes + ((RequestMemory.CopiesOfWrite - 1)
        * (keys > 1 ? Math.Min(argumentBytes, CommandLimits.MaxAtomicBytes) : argumentBytes));

    private void Release(long bytes)
    {
        bytes += Interlocked.Exchange(ref _released, 0);
        if (bytes > 0) _share.Change(-bytes);
        ResumeReader();
    }

    private void ResumeReader()
    {
        if (Volatile.Read(ref _reader) is { Wants: var (slots, bytes, most) } waiter && Fits(slots, bytes, most)
            && Interlocked.CompareExchange(ref _reader, null, waiter) == waiter)
            waiter.Resume();
    }

    private async Task<T> Watch<T>(RequestMemory.Share share, Task<T> operation, Action cancel)
    {
        if (!await share.Stalls(operation, limits.StallsWithin, time ?? ListenerRuntime.Machine.Time)) return await operation;
        // The pipe must be idle before the connection returns its buffers.
        cancel();
        await operation.IgnoringFailure();
        throw new ConnectionAbortedException("The client has stalled, and holds memory that other clients need.");
    }

    private sealed class Waiter((int Slots, long Bytes, long Most) wants, IWorkQueue queue)
        : TaskCompletionSource, IThreadPoolWorkItem
    {
        public (int Slots, long Bytes, long Most) Wants => wants;

        public void Resume() => queue.Defer(this);

        public void Execute()
        {
            StageMeter.Enter(Stage.Port);
            SetResult();
        }
    }
}
