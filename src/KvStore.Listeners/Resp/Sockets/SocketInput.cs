using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace KvStore.Listeners.Resp.Sockets;

/// <summary>
/// The input of a connection on the event loop. Unlike .NET's reader for streams, it keeps its buffer and its cancellation
/// callback from one read to the next. One reader at a time; any thread may cancel a read.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and may be canceled at any time.")]
internal sealed class SocketInput : PipeReader
{
    private const int BufferBytes = 4096, MaxBufferBytes = 64 * 1024, MinReadBytes = 1024;

    private readonly Stream _socket;
    private Segment _head, _tail;
    private int _consumed;
    private bool _hasUnexamined, _hasEnded, _isCancelPending;

    /// <summary>Ends the read from the socket, for the caller's token or for <see cref="CancelPendingRead"/>.</summary>
    private CancellationTokenSource _interrupt = new();

    private CancellationTokenRegistration _link;

    public SocketInput(Stream socket)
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

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_link.Token != cancellationToken)
        {
            _link.Unregister();
            _link = cancellationToken.UnsafeRegister(static input => ((SocketInput)input!).Interrupt(), this);
        }
        while (true)
        {
            // Replaced before its causes are checked, so that none is missed.
            if (_interrupt.IsCancellationRequested) Interlocked.Exchange(ref _interrupt, new CancellationTokenSource());
            cancellationToken.ThrowIfCancellationRequested();
            if (TryRead(out var result)) return result;
            if (_tail.Bytes.Length - _tail.Length < MinReadBytes) _tail = _tail.Append(NextBufferBytes);
            try
            {
                var count = await _socket.ReadAsync(_tail.Bytes.AsMemory(_tail.Length), _interrupt.Token);
                _tail.Length += count;
                (_hasUnexamined, _hasEnded) = (true, count == 0);
            }
            catch (OperationCanceledException) when (_interrupt.IsCancellationRequested)
            {
                // The next round finds the cause.
            }
        }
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
        Interrupt();
    }

    /// <summary>Closes the socket. The buffers do not return to the pool, because a read may still use them.</summary>
    public override void Complete(Exception? exception = null) => _socket.Dispose();

    private bool IsEnd(SequencePosition position) =>
        ((Segment)position.GetObject()!).RunningIndex + position.GetInteger() == _tail.RunningIndex + _tail.Length;

    private void Interrupt() => Volatile.Read(ref _interrupt).Cancel();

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
