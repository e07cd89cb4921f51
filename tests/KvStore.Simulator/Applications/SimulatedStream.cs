using System.Net;
using KvStore.Core.Identity;
using KvStore.Simulator.Network;
using KvStore.Simulator.Worlds;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Simulator.Applications;

/// <summary>
/// A socket's stream on a simulated connection. That carries messages, so each segment travels as the payload of one.
/// </summary>
internal sealed class SimulatedStream(ConnectionEndpoint end, SimulationRandom random) : Stream
{
    private readonly List<byte> _unsent = [], _unread = [];
    private TaskCompletionSource? _readable;
    private bool _isFlushDue, _endsSending, _isAtEnd, _isDisposed;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static ReadOnlySpan<byte> BytesOf(object segment) => ((ClientProtocol.Addressed)segment).Request.Span;

    public SocketChannel OpenChannel() => new(this, AddressOf(end), AddressOf(end.Other), () =>
    {
        _endsSending = true;
        Flush();
    });

    public void OnReceived(ReadOnlySpan<byte> bytes)
    {
        _unread.AddRange(bytes);
        _readable?.TrySetResult();
    }

    public void OnEnd()
    {
        _isAtEnd = true;
        _readable?.TrySetResult();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_unread.Count == 0 && !_isAtEnd)
            await (_readable = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task.WaitAsync(cancellationToken);
        var count = _isDisposed ? 0 : Math.Min(buffer.Length, _unread.Count);
        _unread[..count].CopyTo(buffer.Span);
        _unread.RemoveRange(0, count);
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _unsent.AddRange(buffer.Span);
        Flush();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Sends in a later step. How the transport groups the writes of one step depends on the thread pool, and must not show.
    /// </summary>
    public override void Flush()
    {
        if (_isFlushDue) return;
        _isFlushDue = true;
        end.Process.Soon("socket", random.NextUInt64(), () =>
        {
            if (_isDisposed) end.Cut();
            else if (_unsent.Count > 0) end.Send(new ClientProtocol.Addressed(ClusterId.None, _unsent.ToArray()));
            if (_endsSending) end.End();
            _unsent.Clear();
            _isFlushDue = _isDisposed;
        });
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        OnEnd();
        Flush();
        base.Dispose(disposing);
    }

    private static IPEndPoint AddressOf(ConnectionEndpoint endpoint) => new(IPAddress.Parse(endpoint.Process.Machine.Host), 0);
}
