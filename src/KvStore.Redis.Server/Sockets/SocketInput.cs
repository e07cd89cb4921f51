using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Tasks.Sources;
using KvStore.Transport.Loop;

namespace KvStore.Redis.Server.Sockets;

/// <summary>
/// The input of a connection on the event loop. When the socket is ready, the loop reads it and calls the connection's parser,
/// with no task in between. Unlike .NET's reader for streams, it keeps its buffer and its cancellation callback from one read to
/// the next. One reader at a time; any thread may cancel a read.
/// </summary>
internal sealed class SocketInput : PipeReader, IValueTaskSource<ReadResult>, IThreadPoolWorkItem
{
    private const int BufferBytes = 4096, MaxBufferBytes = 64 * 1024, MinReadBytes = 1024;

    private readonly ISocketReader _socket;
    private Segment _head, _tail;
    private int _consumed;
    private bool _hasUnexamined, _hasEnded, _isCancelPending;
    private ManualResetValueTaskSourceCore<ReadResult> _read;
    private CancellationToken _cancelled;
    private CancellationTokenRegistration _wakesOnCancel;

    public SocketInput(ISocketReader socket)
    {
        _socket = socket;
        _head = _tail = new Segment(BufferBytes);
    }

    /// <summary>The buffers grow with an incomplete request, so that a large value takes few system calls.</summary>
    private int NextBufferBytes
    {
        get
        {
            var unconsumed = _tail.RunningIndex + _tail.Length - _head.RunningIndex - _consumed;
            return unconsumed < BufferBytes ? BufferBytes : (int)Math.Min(4 * unconsumed, MaxBufferBytes);
        }
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_cancelled != cancellationToken)
        {
            _cancelled = cancellationToken;
            _wakesOnCancel.Unregister();
            _wakesOnCancel = cancellationToken.UnsafeRegister(static socket => ((ISocketReader)socket!).WakeReader(), _socket);
        }
        if (cancellationToken.IsCancellationRequested) return ValueTask.FromCanceled<ReadResult>(cancellationToken);
        if (TryRead(out var result)) return new(result);
        _read.Reset();
        var waiting = new ValueTask<ReadResult>(this, _read.Version);
        _socket.WhenReadable(this);
        return waiting;
    }

    public override bool TryRead(out ReadResult result)
    {
        var isCanceled = Interlocked.Exchange(ref _isCancelPending, false);
        result = default;
        if (!isCanceled && !_hasUnexamined && !_hasEnded) return false;
        result = new ReadResult(new ReadOnlySequence<byte>(_head, _consumed, _tail, _tail.Length), isCanceled, _hasEnded);
        return true;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _hasUnexamined = !IsEnd(examined);
        var isEmpty = IsEnd(consumed);
        var first = isEmpty ? _tail : (Segment)consumed.GetObject()!;
        for (; _head != first; _head = (Segment)_head.Next!) ArrayPool<byte>.Shared.Return(_head.Bytes);
        _consumed = isEmpty ? 0 : consumed.GetInteger();
        if (!isEmpty) return;
        _tail.Length = 0;

        // An idle connection keeps only a small buffer.
        if (_tail.Bytes.Length == BufferBytes) return;
        ArrayPool<byte>.Shared.Return(_tail.Bytes);
        _head = _tail = new Segment(BufferBytes);
    }

    public override void CancelPendingRead()
    {
        Interlocked.Exchange(ref _isCancelPending, true);
        _socket.WakeReader();
    }

    /// <summary>Closes the socket. The buffers do not return to the pool, because a read may still use them.</summary>
    public override void Complete(Exception? exception = null) => _socket.Dispose();

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        try
        {
            // The socket is read first, because that clears the signal of a cancellation too.
            Receive();
            _cancelled.ThrowIfCancellationRequested();
        }
        catch (Exception failure)
        {
            // Whatever has failed, the connection must learn of it, and close.
            _read.SetException(failure);
            return;
        }
        if (TryRead(out var result)) _read.SetResult(result);
        else _socket.WhenReadable(this);
    }

    ReadResult IValueTaskSource<ReadResult>.GetResult(short token)
    {
        var result = _read.GetResult(token);

        // The result refers to the first buffer, and through it to all those of a large request.
        _read.Reset();
        return result;
    }

    ValueTaskSourceStatus IValueTaskSource<ReadResult>.GetStatus(short token) => _read.GetStatus(token);

    void IValueTaskSource<ReadResult>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _read.OnCompleted(continuation, state, token, flags);

    private void Receive()
    {
        if (_tail.Bytes.Length - _tail.Length < MinReadBytes) _tail = _tail.Append(NextBufferBytes);
        if (_socket.TryRead(_tail.Bytes.AsSpan(_tail.Length)) is not { } count) return;
        _tail.Length += count;
        _hasUnexamined = true;
        _hasEnded = count == 0;
    }

    private bool IsEnd(SequencePosition position) =>
        ((Segment)position.GetObject()!).RunningIndex + position.GetInteger() == _tail.RunningIndex + _tail.Length;

    private sealed class Segment(int capacity) : ReadOnlySequenceSegment<byte>
    {
        public byte[] Bytes { get; } = ArrayPool<byte>.Shared.Rent(capacity);

        public int Length
        {
            get => Memory.Length;
            set => Memory = Bytes.AsMemory(0, value);
        }

        public Segment Append(int bytes)
        {
            var next = new Segment(bytes) { RunningIndex = RunningIndex + Length };
            Next = next;
            return next;
        }
    }
}
