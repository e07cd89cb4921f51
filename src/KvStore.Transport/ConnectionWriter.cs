using KvStore.Transport.Loop;

namespace KvStore.Transport;

/// <summary>
/// The sending side of one connection. Writes all queued frames together and in order, and at the end shuts down sending.
/// <para>Owner: the connection, which does the reading. Thread-safe; one sender runs at a time.</para>
/// <para>Invariants:
/// 1. Frames accepted before <see cref="End"/> are sent, within the flush timeout.
/// 2. <see cref="Closed"/> completes once, after the channel has been disposed.
/// 3. The queue exceeds the high-water mark by at most one frame.</para>
/// </summary>
internal sealed class ConnectionWriter(SocketChannel channel, int highWaterMark, TimeSpan flushWithin) : IThreadPoolWorkItem
{
    private readonly IWorkQueue _work = (IWorkQueue?)channel.Loop ?? ThreadPoolQueue.Instance;
    private readonly SendQueue _queue = new(highWaterMark);
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasSpoken;
    private Action<int>? _onSent;

    public Task Closed => _closed.Task;

    /// <summary>Whether the queue has stopped accepting frames.</summary>
    public bool IsEnding => _queue.IsEnding;

    /// <inheritdoc cref="SendQueue.HighWaterMark"/>
    public int HighWaterMark { get => _queue.HighWaterMark; set => _queue.HighWaterMark = value; }

    /// <summary>Whether any bytes have been sent.</summary>
    public bool HasSpoken => _hasSpoken;

    /// <summary>Reports the bytes of each write. The owner accounts for the memory, so only small buffers are kept.</summary>
    public void ReportSent(Action<int> onSent)
    {
        _onSent = onSent;
        _queue.KeptBytes = 128 << 10;
    }

    /// <summary>Queues a frame for sending by a work item. Returns false if the queue is full or closed.</summary>
    public bool Write(ReadOnlySpan<byte> frame)
    {
        var isTaken = _queue.Add(frame, out var hasToSend);
        if (hasToSend) _work.Post(this);
        return isTaken;
    }

    /// <summary>
    /// Like <see cref="Write"/>, but sends on the calling thread until the socket would block, because waking another thread
    /// costs more than the send.
    /// </summary>
    public bool WriteHere(ReadOnlySpan<byte> frame)
    {
        var isTaken = _queue.Add(frame, out var hasToSend);
        if (hasToSend) _ = Send();
        return isTaken;
    }

    /// <summary>Like <see cref="Write"/>, but leaves it to the caller to call <see cref="Flush"/> once, if necessary.</summary>
    public bool Gather(ReadOnlySpan<byte> frame, out bool needsFlush) => _queue.Add(frame, out needsFlush);

    /// <summary>Sends the gathered frames on the calling thread.</summary>
    public void Flush() => _ = Send();

    /// <summary>Flushes the queue, shuts down the sending side, and lets the peer do the same.</summary>
    public void End()
    {
        if (_queue.End()) _work.Post(this);
        _ = CloseAfter(flushWithin);
    }

    /// <summary>Closes the channel once the reader has finished.</summary>
    public void Close()
    {
        _ = _queue.End();
        Release();
    }

    void IThreadPoolWorkItem.Execute() => _ = Send();

    private async Task Send()
    {
        try
        {
            bool isLast;
            while (_queue.Take(out isLast) is { Length: > 0 } frames)
            {
                await channel.Stream.WriteAsync(frames).ConfigureAwait(false);
                _hasSpoken = true;
                _onSent?.Invoke(frames.Length);
            }
            if (isLast) await channel.EndSending().ConfigureAwait(false);
        }
        catch (Exception)
        {
            Release(); // The reader detects the closed channel and reports it.
        }
    }

    private async Task CloseAfter(TimeSpan timeout)
    {
        await Closed.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Release();
    }

    private void Release()
    {
        channel.Dispose();
        _closed.TrySetResult();
    }
}
