using System.Buffers;
using System.IO.Pipelines;

namespace KvStore.Listeners.Resp.Sockets;

/// <summary>
/// The output of a connection on the event loop. Unlike .NET's writer for streams, it sends the replies to a typical pipeline in
/// one system call, and a flush that the socket accepts needs no task or cancellation callback. One writer at a time.
/// <para>Invariant: it holds no buffer after a successful flush.</para>
/// </summary>
internal sealed class SocketOutput(Stream socket) : PipeWriter
{
    private const int BufferBytes = 16 * 1024;

    /// <summary>The buffers that precede <see cref="_buffer"/>.</summary>
    private readonly Queue<ArraySegment<byte>> _filled = new();

    private byte[] _buffer = [];
    private int _used;
    private long _unflushed;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _unflushed;

    public override Span<byte> GetSpan(int sizeHint = 0) => Reserve(sizeHint).AsSpan(_used);

    public override Memory<byte> GetMemory(int sizeHint = 0) => Reserve(sizeHint).AsMemory(_used);

    public override void Advance(int bytes) => (_used, _unflushed) = (_used + bytes, _unflushed + bytes);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        EndBuffer();
        _unflushed = 0;
        while (_filled.TryDequeue(out var next))
        {
            var write = socket.WriteAsync(next, cancellationToken);
            if (!write.IsCompletedSuccessfully) return FlushAfter(write, next.Array!, cancellationToken);
            write.GetAwaiter().GetResult();
            ArrayPool<byte>.Shared.Return(next.Array!);
        }
        return default;
    }

    /// <summary>Closes the socket, which fails the flush. Nothing could follow a reply that was sent in part.</summary>
    public override void CancelPendingFlush() => socket.Dispose();

    /// <summary>Closes the socket, and discards what has not been flushed.</summary>
    public override void Complete(Exception? exception = null) => socket.Dispose();

    private async ValueTask<FlushResult> FlushAfter(ValueTask write, byte[] buffer, CancellationToken cancelled)
    {
        await write;
        ArrayPool<byte>.Shared.Return(buffer);
        while (_filled.TryDequeue(out var next))
        {
            await socket.WriteAsync(next, cancelled);
            ArrayPool<byte>.Shared.Return(next.Array!);
        }
        return default;
    }

    private byte[] Reserve(int bytes)
    {
        if (_buffer.Length - _used >= Math.Max(1, bytes)) return _buffer;
        EndBuffer();
        return _buffer = ArrayPool<byte>.Shared.Rent(Math.Max(BufferBytes, bytes));
    }

    private void EndBuffer()
    {
        if (_buffer.Length > 0) _filled.Enqueue(new ArraySegment<byte>(_buffer, 0, _used));
        _buffer = [];
        _used = 0;
    }
}
