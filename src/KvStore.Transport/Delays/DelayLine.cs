using System.Buffers;
using System.Threading.Channels;

namespace KvStore.Transport.Delays;

/// <summary>
/// The bytes in flight in one direction of a <see cref="DelayedStream"/>. One writer and one reader at a time; any thread may
/// end it.
/// <para>Invariants: (1) bytes, and then the end, arrive in order, whatever the jitter; (2) a writer waits only while
/// <see cref="MaxBytes"/> are in flight.</para>
/// </summary>
internal sealed class DelayLine(SitePath path)
{
    /// <summary>Enough for 800 MiB/s at a round trip of 80 ms.</summary>
    public const int MaxBytes = 32 << 20;

    public const int SegmentBytes = 64 << 10;

    /// <summary>The shared pool keeps too few arrays for a full line.</summary>
    private static readonly ArrayPool<byte> Pool = ArrayPool<byte>.Create(SegmentBytes, MaxBytes / SegmentBytes);

    private readonly Channel<Segment> _segments = Channel.CreateUnbounded<Segment>(
        new UnboundedChannelOptions { AllowSynchronousContinuations = true });
    private readonly Channel<bool> _freed = Channel.CreateBounded<bool>(1);
    private Segment? _head;
    private int _bytes;

    public async ValueTask Write(ReadOnlyMemory<byte> bytes, CancellationToken cancelled)
    {
        while (!bytes.IsEmpty)
        {
            while (Volatile.Read(ref _bytes) >= MaxBytes) await _freed.Reader.ReadAsync(cancelled).ConfigureAwait(false);
            var count = Math.Min(bytes.Length, SegmentBytes);
            var copy = new ArraySegment<byte>(Pool.Rent(count), 0, count);
            bytes[..count].CopyTo(copy);
            bytes = bytes[count..];
            Interlocked.Add(ref _bytes, count);
            _segments.Writer.TryWrite(new Segment(copy, path.NextArrival()));
        }
    }

    public void End() => _segments.Writer.TryWrite(new Segment(ArraySegment<byte>.Empty, path.NextArrival()));

    /// <summary>Returns the next bytes once they have arrived, or none at the end. They are valid until consumed.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> Peek(CancellationToken cancelled)
    {
        var head = _head ??= await _segments.Reader.ReadAsync(cancelled).ConfigureAwait(false);
        await path.UntilArrived(head.Arrival, cancelled).ConfigureAwait(false);
        return head.Bytes;
    }

    /// <summary>Removes the beginning of what <see cref="Peek"/> has returned.</summary>
    public void Consume(int count)
    {
        if (count == 0) return;
        var head = _head!.Value;
        _head = count < head.Bytes.Count ? head with { Bytes = head.Bytes[count..] } : null;
        if (_head is null) Pool.Return(head.Bytes.Array!);
        if (Interlocked.Add(ref _bytes, -count) + count >= MaxBytes) _freed.Writer.TryWrite(true);
    }

    private readonly record struct Segment(ArraySegment<byte> Bytes, TimeSpan Arrival);
}
