using KvStore.Core.Health;
using KvStore.Core.Links;

namespace KvStore.Core.PubSub;

/// <summary>
/// The unacknowledged batches for one peer. Within a site there is only one. On a long link the window grows while
/// acknowledgments are prompt, and shrinks when they are not, so that messages do not queue in front of replication.
/// <para>Owned by a <see cref="PeerOutbox"/>; not thread-safe.</para>
/// <para>Invariants: (1) a batch is resent until it is acknowledged; (2) a silent peer is sent only the oldest one again.</para>
/// </summary>
internal sealed class SentBatches(PubSubOptions options)
{
    private readonly Queue<Sent> _sent = new();
    private long _bytes, _window = options.BatchBytes;
    private int _maxCount = 1;
    private TimeSpan _waitingSince, _resendAt, _pause;
    private bool _hasResent;

    /// <summary>The size and the last send time of the batches that were acknowledged since <see cref="Advance"/>.</summary>
    private (long Bytes, TimeSpan SentAt)? _acknowledged;

    public bool IsEmpty => _sent.Count == 0;

    /// <summary>The first batch travels alone, because the peer starts with whichever arrives first.</summary>
    public bool HasRoom =>
        IsEmpty || (_sent.Count < _maxCount && _bytes < _window && !_hasResent && _sent.Peek().Batch.Number > 1);

    /// <summary>Whether the peer has acknowledged nothing for <see cref="PubSubOptions.LateAfter"/>.</summary>
    public bool IsLate { get; private set; }

    /// <summary>The version up to which the acknowledged batches contain every change.</summary>
    public long Known { get; private set; }

    public void Add(PubSubBatch batch, long knownAfterAck, TimeSpan now)
    {
        var bytes = batch.Bytes;
        _sent.Enqueue(new Sent(batch, bytes, knownAfterAck, now));
        _bytes += bytes;
        if (_sent.Count == 1) AwaitOldest(now);
    }

    /// <summary>Records that the peer has applied every batch up to this number.</summary>
    public void OnAck(ulong number)
    {
        while (_sent.TryPeek(out var oldest) && oldest.Batch.Number <= number)
        {
            _bytes -= _sent.Dequeue().Bytes;
            _acknowledged = ((_acknowledged?.Bytes ?? 0) + oldest.Bytes, oldest.At);
            IsLate = false;
            Known = Math.Max(Known, oldest.KnownAfterAck);
        }
    }

    /// <summary>Removes the messages from the batches, and returns their number. The oldest batch is due again at once.</summary>
    public int DropMessages()
    {
        var dropped = 0;
        for (var left = _sent.Count; left > 0; left--)
        {
            var sent = _sent.Dequeue();
            dropped += sent.Batch.Messages.Length;
            _sent.Enqueue(sent with { Batch = sent.Batch with { Messages = [] } });
        }
        _resendAt = TimeSpan.Zero;
        _pause = options.ResendAfter / 2;
        return dropped;
    }

    /// <summary>Adjusts the window, and returns the batches to resend now.</summary>
    public PubSubBatch[] Advance(TimeSpan now, LinkDistance distance, bool hasBacklog)
    {
        var allowance = distance.RoundTrip + distance.Jitter;
        _maxCount = LinkWindow.Scale(distance.RoundTrip, milliseconds: 0.25, PubSubOptions.MaxBatchesInFlight);
        if (_acknowledged is var (bytes, sentAt))
        {
            var change = now - sentAt > 2 * allowance ? -bytes / 2 : hasBacklog ? bytes : 0;
            _window = Math.Max(options.BatchBytes, Math.Min(_window + change, options.MaxBytesInFlight));
            var followsLoss = _hasResent;
            _acknowledged = null;
            _hasResent = false;
            if (IsEmpty) return [];
            AwaitOldest(now);
            // The later batches were probably lost with the one that was resent.
            return followsLoss ? [.. _sent.Select(static sent => sent.Batch)] : [];
        }
        if (IsEmpty) return [];
        IsLate = now - _waitingSince - allowance >= options.LateAfter;
        if (now < _resendAt + allowance) return [];
        _pause = 2 * _pause < options.MaxResendAfter ? 2 * _pause : options.MaxResendAfter;
        _resendAt = now + _pause;
        _hasResent = true;
        return [_sent.Peek().Batch];
    }

    private void AwaitOldest(TimeSpan now)
    {
        _pause = _sent.Peek().Batch.MessageBytes > 2 * options.BatchBytes ? options.MaxResendAfter : options.ResendAfter;
        _waitingSince = now;
        _resendAt = now + _pause;
    }

    private readonly record struct Sent(PubSubBatch Batch, long Bytes, long KnownAfterAck, TimeSpan At);
}
