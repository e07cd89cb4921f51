using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using KvStore.Transport.Loop;

namespace KvStore.Transport.Delays;

/// <summary>
/// An outbound connection to another site, below TLS. It delays both directions, because only the side that connects knows its
/// peer from the first byte. It owns the inner stream.
/// <para>One reader and one writer at a time; any thread may dispose of it, which fails the pending operations.</para>
/// <para>Invariant: closing travels like data, so neither side learns of it during a cut.</para>
/// </summary>
internal sealed class DelayedStream : Stream
{
    /// <summary>How long a closed connection waits for a peer that does not read.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(5);

    private readonly Stream _inner;
    private readonly SitePath _path;
    private readonly IWorkQueue _work;
    private readonly DelayLine _outbound, _inbound;
    private readonly Task _sending;

    [SuppressMessage("Usage", "CA2213", Justification = "It has no timer, and later operations need its token.")]
    private readonly CancellationTokenSource _closed = new();

    /// <param name="inner">The socket's stream.</param>
    /// <param name="endSending">Shuts down the socket's sending side.</param>
    /// <param name="path">The path to the peer's site.</param>
    /// <param name="work">Where reads complete.</param>
    public DelayedStream(Stream inner, Action endSending, SitePath path, IWorkQueue work)
    {
        _inner = inner;
        _path = path;
        _work = work;
        _outbound = new DelayLine(path);
        _inbound = new DelayLine(path);
        _sending = Send(endSending);
        _ = Receive();
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Shuts down the sending side behind the bytes in flight.</summary>
    public void EndSending() => _outbound.End();

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var either = Link(cancellationToken);
        try
        {
            var arrived = await _inbound.Peek(either?.Token ?? _closed.Token).ConfigureAwait(false);
            var count = Math.Min(arrived.Length, buffer.Length);
            arrived[..count].CopyTo(buffer);
            _inbound.Consume(count);
            return count;
        }
        catch (OperationCanceledException) when (_closed.IsCancellationRequested)
        {
            throw new ObjectDisposedException(nameof(DelayedStream));
        }
        finally
        {
            await new WorkQueueSwitch(_work);
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var either = Link(cancellationToken);
        try
        {
            await _outbound.Write(buffer, either?.Token ?? _closed.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_closed.IsCancellationRequested)
        {
            throw new ObjectDisposedException(nameof(DelayedStream));
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
        // Written bytes are already in flight.
    }

    public override int Read(byte[] buffer, int offset, int count) => ReadAsync(buffer, offset, count).GetAwaiter().GetResult();

    public override void Write(byte[] buffer, int offset, int count) =>
        WriteAsync(buffer, offset, count).GetAwaiter().GetResult();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (!_closed.IsCancellationRequested)
        {
            _closed.Cancel();
            _ = CloseInner();
        }
        base.Dispose(disposing);
    }

    private CancellationTokenSource? Link(CancellationToken cancelled)
    {
        ObjectDisposedException.ThrowIf(_closed.IsCancellationRequested, this);
        return cancelled.CanBeCanceled ? CancellationTokenSource.CreateLinkedTokenSource(cancelled, _closed.Token) : null;
    }

    private async Task Send(Action endSending)
    {
        try
        {
            while (await _outbound.Peek(CancellationToken.None).ConfigureAwait(false) is { IsEmpty: false } arrived)
            {
                await _inner.WriteAsync(arrived).ConfigureAwait(false);
                _outbound.Consume(arrived.Length);
            }
            endSending();
        }
        catch (Exception)
        {
            // The socket's receiving side fails too, after the bytes that it still holds.
        }
    }

    private async Task Receive()
    {
        var buffer = new byte[DelayLine.SegmentBytes];
        try
        {
            while (true)
            {
                var count = await _inner.ReadAsync(buffer).ConfigureAwait(false);
                if (count == 0) break;
                await _inbound.Write(buffer.AsMemory(0, count), _closed.Token).ConfigureAwait(false);
            }
        }
        catch (Exception)
        {
            // The reader sees a reset as the end of the stream.
        }
        _inbound.End();
    }

    private async Task CloseInner()
    {
        _outbound.End();
        await _path.UntilArrived(_path.NextArrival(), CancellationToken.None).ConfigureAwait(false);
        await _sending.WaitAsync(Linger).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _inner.DisposeAsync().ConfigureAwait(false);
    }
}

/// <summary>Continues the method that awaits it on a work queue, so that a reader does not hold the clock's thread.</summary>
internal sealed class WorkQueueSwitch(IWorkQueue work) : INotifyCompletion, IThreadPoolWorkItem
{
    private Action? _continuation;

    public bool IsCompleted { get; private set; }

    public WorkQueueSwitch GetAwaiter() => this;

    public void GetResult() => IsCompleted = true;

    public void OnCompleted(Action continuation)
    {
        _continuation = continuation;
        work.Post(this);
    }

    void IThreadPoolWorkItem.Execute() => _continuation!();
}
