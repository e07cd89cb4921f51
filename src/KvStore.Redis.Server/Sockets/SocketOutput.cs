using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using KvStore.Transport.Loop;

namespace KvStore.Redis.Server.Sockets;

/// <summary>
/// The output of a connection on the event loop. Unlike .NET's writer for streams, it sends all its buffers in one system call,
/// and a flush that the socket accepts needs no task or cancellation callback. One writer at a time.
/// <para>Invariant: it holds no buffer after a successful flush.</para>
/// </summary>
internal sealed class SocketOutput(IGatherWriter socket) : PipeWriter
{
    private const int BufferBytes = 16 * 1024;

    /// <summary>Copying a shorter value costs less than a further buffer in the system call.</summary>
    public const int MinSharedBytes = 12 * 1024;

    /// <summary>The bytes that precede the open part of <see cref="_buffer"/>.</summary>
    private readonly List<ArraySegment<byte>> _parts = [];
    private readonly List<byte[]> _rented = [];

    private byte[] _buffer = [];
    private int _openFrom;
    private int _used;
    private long _unflushed;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _unflushed;

    public override Span<byte> GetSpan(int sizeHint = 0) => Reserve(sizeHint).AsSpan(_used);

    public override Memory<byte> GetMemory(int sizeHint = 0) => Reserve(sizeHint).AsMemory(_used);

    public override void Advance(int bytes)
    {
        _used += bytes;
        _unflushed += bytes;
    }

    /// <summary>Writes bytes that do not change until they are flushed. A long value is sent from its own array.</summary>
    public void WriteShared(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < MinSharedBytes || !MemoryMarshal.TryGetArray(bytes, out var value))
        {
            this.Write(bytes.Span);
            return;
        }
        EndPart();
        _parts.Add(value);
        _unflushed += value.Count;
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        EndBuffer();
        _unflushed = 0;
        if (_parts.Count > 0)
        {
            var write = socket.WriteAsync(_parts, cancellationToken);
            if (!write.IsCompletedSuccessfully) return FlushAfter(write);
            write.GetAwaiter().GetResult();
        }
        ReturnBuffers();
        return default;
    }

    /// <summary>Closes the socket, which fails the flush. Nothing could follow a reply that was sent in part.</summary>
    public override void CancelPendingFlush() => socket.Dispose();

    /// <summary>Closes the socket, and discards what has not been flushed.</summary>
    public override void Complete(Exception? exception = null) => socket.Dispose();

    private async ValueTask<FlushResult> FlushAfter(ValueTask write)
    {
        await write;
        ReturnBuffers();
        return default;
    }

    private byte[] Reserve(int bytes)
    {
        if (_buffer.Length - _used >= Math.Max(1, bytes)) return _buffer;
        EndBuffer();
        _buffer = ArrayPool<byte>.Shared.Rent(Math.Max(BufferBytes, bytes));
        _rented.Add(_buffer);
        return _buffer;
    }

    private void EndPart()
    {
        if (_used > _openFrom) _parts.Add(new ArraySegment<byte>(_buffer, _openFrom, _used - _openFrom));
        _openFrom = _used;
    }

    private void EndBuffer()
    {
        EndPart();
        _buffer = [];
        _openFrom = 0;
        _used = 0;
    }

    private void ReturnBuffers()
    {
        foreach (var buffer in _rented) ArrayPool<byte>.Shared.Return(buffer);
        _rented.Clear();
    }
}
