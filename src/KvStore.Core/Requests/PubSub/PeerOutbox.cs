using System.Collections.Immutable;

namespace KvStore.Core.PubSub;

/// <summary>
/// What this node has to tell one process of a peer: first a snapshot of its subscriptions, then their changes, and messages.
/// <para>Owned by the <see cref="PubSubRouter"/>; not thread-safe.</para>
/// <para>Invariants: (1) one batch at a time is unacknowledged, so batches apply in order and take little of the link; (2) a
/// batch is resent until it is acknowledged; (3) the queued changes and messages are bounded.</para>
/// </summary>
internal sealed class PeerOutbox
{
    private const int CountOverhead = 16;

    private readonly ulong _from, _to;
    private readonly SubscriptionTable _own;
    private readonly PubSubOptions _options;

    /// <summary>Each changed topic once, with the version of its oldest unsent change; 0 in a snapshot.</summary>
    private readonly Queue<(Topic Topic, long Version)> _changes = new();
    private readonly HashSet<Topic> _changed = [];
    private readonly Queue<Publication> _messages = new();
    private PubSubBatch? _inFlight;
    private ulong _lastNumber;
    private long _known, _knownAfterAck;
    private TimeSpan _sentAt, _resendAt, _pause;
    private bool _startsSnapshot, _mustSendSnapshot;

    public PeerOutbox(ulong from, ulong to, SubscriptionTable own, PubSubOptions options)
    {
        (_from, _to, _own, _options) = (from, to, own, options);
        StartSnapshot();
    }

    public long QueuedBytes { get; private set; }

    /// <summary>Whether the batch in flight has been unacknowledged for <see cref="PubSubOptions.LateAfter"/>.</summary>
    public bool IsLate { get; private set; }

    public bool AwaitsAck => _inFlight is not null;

    /// <summary>Whether <see cref="Next"/> would start a batch.</summary>
    public bool CanSend =>
        _inFlight is null && (_changes.Count > 0 || _messages.Count > 0 || (_startsSnapshot && _mustSendSnapshot));

    /// <summary>The version up to which the peer knows every change.</summary>
    public long Known => _inFlight is null && !CanSend ? long.MaxValue : _known;

    /// <summary>Makes the first snapshot due even if it is empty, which it otherwise is not.</summary>
    public void RequestSnapshot() => _mustSendSnapshot = true;

    public void OnChanged(Topic topic, long version)
    {
        if (_changed.Add(topic)) _changes.Enqueue((topic, version));
        if (_changes.Count <= (2 * _own.Count) + _options.SpareChanges) return;
        StartSnapshot();
        RequestSnapshot();
    }

    /// <summary>Returns false if the message is dropped, because the queue is full.</summary>
    public bool Add(Publication message)
    {
        if (QueuedBytes >= _options.MaxQueuedBytes) return false;
        _messages.Enqueue(message);
        QueuedBytes += message.Size;
        return true;
    }

    /// <summary>
    /// Drops the messages, which would be stale by the time that the link reopens, and returns their number. The changes are
    /// resent as soon as it does.
    /// </summary>
    public int OnLinkClosed()
    {
        var dropped = _messages.Count + (_inFlight?.Messages.Length ?? 0);
        _messages.Clear();
        if (_inFlight is not null) _inFlight = _inFlight with { Messages = [] };
        (QueuedBytes, _resendAt, _pause) = (0, TimeSpan.Zero, _options.ResendAfter / 2);
        return dropped;
    }

    public void OnAck(ulong number)
    {
        if (_inFlight?.Number == number) (_inFlight, IsLate, _known) = (null, false, Math.Max(_known, _knownAfterAck));
    }

    /// <summary>Returns the batch to send now, new or repeated, or null.</summary>
    /// <param name="version">The version of this node's latest change.</param>
    /// <param name="now">The monotonic clock.</param>
    public PubSubBatch? Next(long version, TimeSpan now)
    {
        if (_inFlight is not null)
        {
            IsLate = now - _sentAt >= _options.LateAfter;
            if (now < _resendAt) return null;
            _pause = 2 * _pause < _options.MaxResendAfter ? 2 * _pause : _options.MaxResendAfter;
        }
        else if (CanSend)
        {
            var (before, counts, messages) = (QueuedBytes, TakeCounts(), TakeMessages());
            _knownAfterAck = _changes.TryPeek(out var unsent) ? unsent.Version - 1 : version;
            _inFlight = new PubSubBatch(_from, _to, ++_lastNumber, _startsSnapshot, _knownAfterAck >= 0, counts, messages);
            (_startsSnapshot, _sentAt) = (false, now);
            _pause = before - QueuedBytes > 2 * _options.BatchBytes ? _options.MaxResendAfter : _options.ResendAfter;
        }
        _resendAt = now + _pause;
        return _inFlight;
    }

    private void StartSnapshot()
    {
        _changes.Clear();
        _changed.Clear();
        _startsSnapshot = true;
        foreach (var topic in _own.Topics)
        {
            _changed.Add(topic);
            _changes.Enqueue((topic, 0));
        }
    }

    private ImmutableArray<(Topic, int)> TakeCounts()
    {
        if (_changes.Count == 0) return [];
        var counts = ImmutableArray.CreateBuilder<(Topic, int)>();
        for (var bytes = 0; bytes < _options.BatchBytes && _changes.TryDequeue(out var change);)
        {
            _changed.Remove(change.Topic);
            counts.Add((change.Topic, _own.SubscribersOf(change.Topic)));
            bytes += CountOverhead + change.Topic.Name.Length;
        }
        return counts.ToImmutable();
    }

    private ImmutableArray<Publication> TakeMessages()
    {
        var (messages, until) = (ImmutableArray.CreateBuilder<Publication>(), QueuedBytes - _options.BatchBytes);
        while (QueuedBytes > until && _messages.TryDequeue(out var message))
        {
            messages.Add(message);
            QueuedBytes -= message.Size;
        }
        return messages.ToImmutable();
    }
}
