using KvStore.Listeners.Runtime;
using KvStore.Node.Memory;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Listeners.Resp;

/// <summary>
/// One connection's share of the node's <see cref="RequestMemory"/>. Reserving the largest possible reply, as the connection's
/// own <see cref="ByteBudget"/> does, would allow only a few commands on the whole node. So it reserves by the sizes that the
/// connection has recently sent and received. Thread-safe.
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

    private readonly RequestMemory.Share? _share = limits.Memory?.Open();

    /// <summary>One reply may reserve only so much, or a long MGET of small values would wait for all other commands.</summary>
    private readonly long _maxReply = limits.Memory?.Limit / 16 ?? 0;

    /// <summary>The expected reply per key. Concurrent updates may be lost, which only delays the adjustment.</summary>
    private long _expected = limits.ValueSizes?.Bytes ?? limits.MaxValueBytes;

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

    public void Change(long by) => _share?.Change(by);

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
