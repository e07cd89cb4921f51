using System.Collections.Immutable;
using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Core.PubSub;

/// <summary>
/// What this node has to tell one process of a peer: first a snapshot of its subscriptions, then their changes, and messages.
/// <para>Owned by the <see cref="PubSubRouter"/>; not thread-safe.</para>
/// <para>Invariants: (1) batches are numbered consecutively; (2) the queued changes and messages are bounded.</para>
/// </summary>
internal sealed class PeerOutbox
{
    private readonly ulong _from, _to;
    private readonly SubscriptionTable _own;
    private readonly PubSubOptions _options;

    /// <summary>Each changed topic once, with the version of its oldest unsent change; 0 in a snapshot.</summary>
    private readonly Queue<(Topic Topic, long Version)> _changes = new();
    private readonly HashSet<Topic> _changed = [];
    private readonly Queue<Publication> _messages = new();
    private readonly SentBatches _sent;
    private ulong _lastNumber;
    private bool _startsSnapshot, _mustSendSnapshot;

    public PeerOutbox(ulong from, ulong to, SubscriptionTable own, PubSubOptions options)
    {
        _from = from;
        _to = to;
        _own = own;
        _options = options;
        _sent = new SentBatches(options);
        StartSnapshot();
    }

    public long QueuedBytes { get; private set; }

    /// <inheritdoc cref="SentBatches.IsLate"/>
    public bool IsLate => _sent.IsLate;

    public bool AwaitsAck => !_sent.IsEmpty;

    /// <summary>Whether <see cref="Flush"/> would start a batch.</summary>
    public bool CanSend => _sent.HasRoom && HasUnsent;

    /// <summary>The version up to which the peer knows every change.</summary>
    public long Known => _sent.IsEmpty && !HasUnsent ? long.MaxValue : _sent.Known;

    private bool HasUnsent => _changes.Count > 0 || _messages.Count > 0 || (_startsSnapshot && _mustSendSnapshot);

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
        var dropped = _messages.Count + _sent.DropMessages();
        _messages.Clear();
        QueuedBytes = 0;
        return dropped;
    }

    public void OnAck(ulong number) => _sent.OnAck(number);

    /// <summary>Adds the batches to send now, new or repeated. The version is that of this node's latest change.</summary>
    public void Flush(NodeId peer, LinkDistance distance, long version, TimeSpan now, List<(NodeId, PubSubBatch)> batches)
    {
        foreach (var batch in _sent.Advance(now, distance, HasUnsent)) batches.Add((peer, batch));
        while (CanSend)
        {
            var counts = TakeCounts();
            var messages = TakeMessages();
            var knownAfterAck = _changes.TryPeek(out var unsent) ? unsent.Version - 1 : version;
            var batch = new PubSubBatch(_from, _to, ++_lastNumber, _startsSnapshot, knownAfterAck >= 0, counts, messages);
            _startsSnapshot = false;
            _sent.Add(batch, knownAfterAck, now);
            batches.Add((peer, batch));
        }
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
            bytes += PubSubBatch.CountOverhead + change.Topic.Name.Length;
        }
        return counts.ToImmutable();
    }

    private ImmutableArray<Publication> TakeMessages()
    {
        var messages = ImmutableArray.CreateBuilder<Publication>();
        var until = QueuedBytes - _options.BatchBytes;
        while (QueuedBytes > until && _messages.TryDequeue(out var message))
        {
            messages.Add(message);
            QueuedBytes -= message.Size;
        }
        return messages.ToImmutable();
    }
}
