using System.Net;
using System.Net.Sockets;

namespace KvStore.Transport.Loop;

/// <summary>
/// A TCP socket whose I/O runs on an <see cref="EventLoop"/>. It owns the socket, which must not have been used for asynchronous
/// calls: .NET's own socket thread would otherwise wake for each of its events too.
/// <para>A read always completes on the loop, so a peer that keeps sending cannot hold a thread. A write completes on the calling
/// thread unless the socket is full.</para>
/// <para>One reader and one writer at a time; any thread may dispose of it, which fails the pending operations.</para>
/// </summary>
internal sealed class LoopStream : Stream, ISocketReader, IGatherWriter
{
    private readonly Socket _socket;
    private readonly Poller _poller;
    private readonly Readiness _readable, _writable;
    private readonly Reading _reading;
    private readonly Writing _writing;
    private readonly long _id;

    /// <summary>Whether the end of the stream may be queued behind the data. It has no further event.</summary>
    private volatile bool _isEnding;

    /// <param name="socket">A socket that is connected or connecting.</param>
    /// <param name="loop">The loop.</param>
    /// <param name="stage">The stage to which the I/O and its continuations are charged.</param>
    public LoopStream(Socket socket, EventLoop loop, Stage stage)
    {
        socket.Blocking = false;
        _socket = socket;
        _poller = loop.Poller;
        _readable = new Readiness(loop);
        _writable = new Readiness(loop);
        _reading = new Reading(this, stage);
        _writing = new Writing(socket, _writable, stage);
        _id = _poller.Watch(this, socket.SafeHandle);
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

    /// <summary>Connects a new socket. On failure, the caller disposes of the socket.</summary>
    /// <exception cref="SocketException">The connection was refused or has failed.</exception>
    public static async Task<LoopStream> Connect(Socket socket, IPEndPoint peer, EventLoop loop, CancellationToken cancelled)
    {
        socket.Blocking = false;
        try
        {
            socket.Connect(peer);
        }
        catch (SocketException started) when (started.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // The socket becomes writable when the attempt has ended (connect(2)).
        }
        var stream = new LoopStream(socket, loop, Stage.Link);
        try
        {
            await stream._writing.UntilConnected(cancelled).ConfigureAwait(false);
            // On Unix, .NET translates this option's value to a SocketError.
            var error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            return error == 0 ? stream : throw new SocketException(error);
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public int? TryRead(Span<byte> buffer)
    {
        _readable.Clear();
        if (_isEnding) _readable.Signal();
        StageMeter.CountSystemCall();

        // SslStream reads no bytes to wait for data without holding a buffer.
        var error = SocketError.Success;
        var count = buffer.IsEmpty ? 0 : _socket.Receive(buffer, SocketFlags.None, out error);
        if (error == SocketError.WouldBlock) return null;

        // A short read has drained the socket (epoll(7)), so the next one waits for an event without a system call.
        if (count == buffer.Length) _readable.Signal();
        return error == SocketError.Success ? count : throw Failure(error);
    }

    public void WhenReadable(IThreadPoolWorkItem reader) => _readable.Await(reader);

    public void WakeReader() => _readable.Signal();

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _reading.Begin(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _writing.Begin(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public ValueTask WriteAsync(List<ArraySegment<byte>> buffers, CancellationToken cancelled) =>
        _writing.Begin(buffers, cancelled);

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
        // Nothing is buffered.
    }

    public override int Read(byte[] buffer, int offset, int count) => ReadAsync(buffer, offset, count).GetAwaiter().GetResult();

    /// <summary>SslStream sends the alert of a failed handshake synchronously.</summary>
    public override void Write(byte[] buffer, int offset, int count) =>
        WriteAsync(buffer, offset, count).GetAwaiter().GetResult();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>Handles an event of the socket. <paramref name="isEnding"/> means that the peer has closed or reset it.</summary>
    internal void OnReady(bool canRead, bool canWrite, bool isEnding)
    {
        if (isEnding) _isEnding = true;
        if (canRead || isEnding) _readable.Signal();
        if (canWrite || isEnding) _writable.Signal();
    }

    protected override void Dispose(bool disposing)
    {
        _poller.Forget(_id);
        _socket.Dispose();
        OnReady(canRead: true, canWrite: true, isEnding: true);
        base.Dispose(disposing);
    }

    private static IOException Failure(SocketError error)
    {
        var cause = new SocketException((int)error);
        return new IOException(cause.Message, cause);
    }

    private sealed class Reading(LoopStream stream, Stage stage) : LoopOperation(stream._readable, stage)
    {
        private Memory<byte> _buffer;

        public ValueTask<int> Begin(Memory<byte> buffer, CancellationToken cancelled)
        {
            _buffer = buffer;
            Use(cancelled);
            return new ValueTask<int>(this, Suspend());
        }

        protected override int? Transfer()
        {
            var count = stream.TryRead(_buffer.Span);
            if (count is not null) _buffer = default;
            return count;
        }
    }

    private sealed class Writing(Socket socket, Readiness writable, Stage stage) : LoopOperation(writable, stage)
    {
        private ReadOnlyMemory<byte> _rest;
        private List<ArraySegment<byte>>? _buffers;
        private bool _isConnecting;

        public ValueTask Begin(List<ArraySegment<byte>> buffers, CancellationToken cancelled)
        {
            _buffers = buffers;
            return Begin(cancelled);
        }

        public ValueTask Begin(ReadOnlyMemory<byte> buffer, CancellationToken cancelled)
        {
            _rest = buffer;
            _buffers = null;
            return Begin(cancelled);
        }

        /// <summary>Completes when the attempt to connect has ended.</summary>
        public ValueTask UntilConnected(CancellationToken cancelled)
        {
            _isConnecting = true;
            return Begin(cancelled);
        }

        protected override int? Transfer()
        {
            Ready.Clear();
            StageMeter.CountSystemCall();
            _isConnecting = _isConnecting && !socket.Poll(0, SelectMode.SelectWrite) && !socket.Poll(0, SelectMode.SelectError);
            if (_isConnecting) return null;
            if (_buffers is not null) return TransferAll(_buffers);
            while (!_rest.IsEmpty)
            {
                _rest = _rest[socket.Send(_rest.Span, SocketFlags.None, out var error)..];
                if (error == SocketError.WouldBlock) return null;
                if (error != SocketError.Success) throw Failure(error);
            }
            _rest = default;
            return 0;
        }

        private ValueTask Begin(CancellationToken cancelled)
        {
            Use(cancelled);
            return Attempt() is null ? new ValueTask(this, Suspend()) : default;
        }

        private int? TransferAll(List<ArraySegment<byte>> buffers)
        {
            while (buffers.Count > 0)
            {
                // Sending a list pins each buffer, which a span does not need.
                SocketError error;
                var sent = buffers is [var only]
                    ? socket.Send(only.AsSpan(), SocketFlags.None, out error)
                    : socket.Send(buffers, SocketFlags.None, out error);
                var whole = 0;
                for (; whole < buffers.Count && buffers[whole].Count <= sent; whole++) sent -= buffers[whole].Count;
                buffers.RemoveRange(0, whole);
                if (sent > 0) buffers[0] = buffers[0][sent..];
                if (error == SocketError.WouldBlock) return null;
                if (error != SocketError.Success) throw Failure(error);
            }
            return 0;
        }
    }
}

/// <summary>A connection that sends several buffers with one system call. Disposing of it closes it.</summary>
internal interface IGatherWriter : IDisposable
{
    /// <summary>Sends the buffers in order. The list belongs to the writer until it completes, and is then empty.</summary>
    ValueTask WriteAsync(List<ArraySegment<byte>> buffers, CancellationToken cancelled);
}

/// <summary>Reads a socket without a task. One reader at a time. Disposing of it closes the socket.</summary>
internal interface ISocketReader : IDisposable
{
    /// <summary>Returns the number of bytes read, which is 0 at the end of the stream, or null if none has arrived.</summary>
    /// <exception cref="IOException">The connection has failed.</exception>
    int? TryRead(Span<byte> buffer);

    /// <summary>Runs the reader once, on the loop, if anything has happened since the last <see cref="TryRead"/>.</summary>
    void WhenReadable(IThreadPoolWorkItem reader);

    /// <summary>Ends the present or the next wait of <see cref="WhenReadable"/>. Thread-safe.</summary>
    void WakeReader();
}
