using KvStore.Listeners.Runtime;
using KvStore.Node.Memory;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Listeners.Resp;

/// <summary>
/// One connection's share of the node's <see cref="RequestMemory"/>. Reserving the largest possible reply, as the connection's
/// own <see cref="ByteBudget"/> does, would allow only a few commands on the whole node. So it reserves by the sizes that the
/// connection has recently sent and received. Only the connection's reader takes memory; any thread may release it.
/// </summary>
internal sealed class ConnectionMemory(RespLimits limits, TimeProvider? time = null) : IDisposable
{
    /// <summary>About what the node allocates for a small command.</summary>
    private const int MinCommandBytes = 8 * 1024;

    /// <summary>A smaller incomplete command is not charged. It includes every command before authentication.</summary>
    private const int FreeInputBytes = 64 * 1024;

    /// <summary>A read holds the value of each replica in its quorum.</summary>
    private const int CopiesOfRead = 2;

    /// <summary>The expected size falls by this fraction with each smaller reply.</summary>
    private const int Decay = 8;

    /// <summary>Taken ahead for a run of commands, so that the run takes the node's lock once.</summary>
    private const int RunBytes = 32 * MinCommandBytes;

    private readonly RequestMemory.Share? _share = limits.Memory?.Open();

    /// <summary>One reply may reserve only so much, or a long MGET of small values would wait for all other commands.</summary>
    private readonly long _maxReply = limits.Memory?.Limit / 16 ?? 0;

    /// <summary>The expected reply per key. Concurrent updates may be lost, which only delays the adjustment.</summary>
    private long _expected = limits.ValueSizes?.Bytes ?? limits.MaxValueBytes;

    /// <summary>The bytes that were taken ahead and are unused, and those that await <see cref="Settle"/>.</summary>
    private long _spare, _released;

    private bool _isDeferring;

    /// <summary>A new connection's estimate is high. Unless it pipelines, the node's applies if that is lower.</summary>
    private long ExpectedBytes =>
        Math.Min(Volatile.Read(ref _expected), _share?.Held == 0 && limits.ValueSizes is { } node ? node.Recent : long.MaxValue);

    /// <summary>Returns the bytes to reserve for a command.</summary>
    /// <param name="argumentBytes">The size of its arguments.</param>
    /// <param name="keys">The number of its keys.</param>
    /// <param name="largestReply">The size of its largest reply.</param>
    public long ReservationFor(long argumentBytes, int keys, long largestReply) => Math.Max(
        MinCommandBytes,
        (RequestMemory.CopiesOfWrite * argumentBytes)
        + (CopiesOfRead * Math.Min(Math.Min(largestReply, _maxReply), Math.Max(1, keys) * ExpectedBytes)));

    /// <summary>Records the bytes per key of a finished command: of its reply or its arguments, whichever is larger.</summary>
    public void Observe(long bytes)
    {
        limits.ValueSizes?.ObserveRecent(bytes);
        var expected = Volatile.Read(ref _expected);
        Volatile.Write(ref _expected, Math.Max(bytes, expected - (expected / Decay)));
    }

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

    private void Release(long bytes)
    {
        bytes += Interlocked.Exchange(ref _released, 0);
        if (bytes > 0) _share?.Change(-bytes);
    }

    private async Task<T> Watch<T>(RequestMemory.Share share, Task<T> operation, Action cancel)
    {
        do
        {
            share.ForgetRefusals();
            await operation.WaitAsync(limits.StallsWithin, time ?? ListenerRuntime.Machine.Time).IgnoringFailure();
            if (operation.IsCompleted) return await operation;
        }
        while (share.Held <= FreeInputBytes || !share.AreOthersShort);
        // The pipe must be idle before the connection returns its buffers.
        cancel();
        await operation.IgnoringFailure();
        throw new ConnectionAbortedException("The client has stalled, and holds memory that other clients need.");
    }
}
