using Akka.Actor;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.PubSub;
using KvStore.Wire;

namespace KvStore.Node.PubSub;

/// <summary>
/// A node's entry to publish/subscribe. It guards the <see cref="PubSubRouter"/> with a lock, so that publishing costs no actor
/// message and returns its count at once, and so that subscriptions survive a restart of the <see cref="PubSubActor"/>, which
/// does the I/O. Without that actor the hub has no peers. Thread-safe.
/// <para>Invariants: (1) <see cref="Local"/> is never called under the lock, so it may call the hub under its own; (2)
/// patterns are matched under no lock, because writes publish their notifications here; (3) on a reserved channel, this node's
/// subscribers receive only what <see cref="Announce"/> was given.</para>
/// </summary>
/// <param name="process">This node's process, as its links present it.</param>
/// <param name="matcher">Matches patterns; null for <see cref="GlobPattern"/>.</param>
internal sealed class PubSubHub(ulong process = 0, PatternMatcher? matcher = null)
{
    /// <summary>Used only by the actor.</summary>
    private readonly List<Publication> _arrived = [];

    private readonly Lock _lock = new();
    private readonly PubSubRouter _router = new(process, new PubSubOptions());
    private readonly PatternMatcher _matches = matcher ?? GlobPattern.Matches;
    private readonly Queue<(long Version, TaskCompletionSource Done)> _unconfirmed = new();
    private TaskCompletionSource? _progress;
    private IActorRef? _actor;
    private bool _isFlushRequested;
    private long _published, _delivered, _subscriptions;

    /// <summary>Set by the Redis listener when it starts; null on a node without one.</summary>
    public ILocalSubscribers? Local { get; set; }

    /// <summary>Whether the <see cref="SentinelChannels"/> are reserved. Set before the first subscription.</summary>
    public bool ReservesSentinelChannels { get; set; }

    /// <summary>The number of messages that were published on this node.</summary>
    public long Published => Volatile.Read(ref _published);

    /// <summary>The number of messages that were passed to this node's subscribers.</summary>
    public long Delivered => Volatile.Read(ref _delivered);

    /// <inheritdoc cref="PubSubRouter.Dropped"/>
    public long Dropped => _router.Dropped;

    /// <summary>The number of subscriptions of this node's connections.</summary>
    public long Subscriptions => Volatile.Read(ref _subscriptions);

    /// <summary>
    /// Returns false if no node has a subscriber for a channel, by name or by pattern. It may return true without any, for one
    /// round trip after the first message to a peer.
    /// </summary>
    public bool MayHaveSubscribers(ReadOnlyMemory<byte> channel)
    {
        var topic = new Topic(TopicKind.Channel, channel);
        var patterns = PatternsOf(topic);
        lock (_lock) return _router.MayHaveReceivers(topic, patterns);
    }

    /// <summary>
    /// Sends a message to its subscribers on all nodes, and returns their number. It never waits, so a peer whose queue is full
    /// misses the message. A caller's messages arrive in order. The caller must not change the bytes afterwards.
    /// </summary>
    public long Publish(Publication message) => TryPublish(message, mayPause: false, out var receivers) is null ? receivers : 0;

    /// <summary>Like <see cref="Publish"/>, but first waits while the publishers are ahead of a peer that is not late.</summary>
    public async ValueTask<long> PublishWhenReady(Publication message)
    {
        long receivers;
        while (TryPublish(message, mayPause: true, out receivers) is { } progress) await progress;
        return receivers;
    }

    /// <summary>Whether only <see cref="Announce"/> may use a channel.</summary>
    public bool IsReserved(Topic channel) => ReservesSentinelChannels && SentinelChannels.Include(channel);

    /// <summary>Sends an event of Sentinel to this node's subscribers. Each node announces what it sees itself.</summary>
    public void Announce(Publication message) => Local?.Announce(message, PatternsOf(message.Channel));

    /// <summary>Records the number of this node's subscribers of a topic. The peers learn of it shortly.</summary>
    public void SetSubscribers(Topic topic, int subscribers)
    {
        lock (_lock)
        {
            _subscriptions += subscribers - _router.Own.SubscribersOf(topic);
            _router.SetSubscribers(topic, subscribers);
            RequestFlush();
        }
    }

    /// <summary>Completes when the reachable peers know the current subscriptions, or are late. It never fails.</summary>
    public Task WhenConfirmed()
    {
        lock (_lock)
        {
            if (_router.Confirmed == _router.Version) return Task.CompletedTask;
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _unconfirmed.Enqueue((_router.Version, done));
            return done.Task;
        }
    }

    /// <summary>Returns what <see cref="Publish"/> would return for a channel now.</summary>
    public long ReceiversOf(Topic channel)
    {
        var patterns = PatternsOf(channel);
        lock (_lock) return _router.Tables.Sum(table => table.ReceiversOf(channel, patterns));
    }

    /// <summary>Returns the number of a topic's subscribers, on all reachable nodes or only on this one.</summary>
    public long SubscribersOf(Topic topic, bool onlyHere)
    {
        lock (_lock) return Tables(onlyHere).Sum(table => (long)table.SubscribersOf(topic));
    }

    /// <summary>Returns the topics of a kind that have subscribers, on any reachable node or only on this one.</summary>
    public IReadOnlyList<Topic> Topics(TopicKind kind, bool onlyHere)
    {
        List<Topic> topics;
        lock (_lock) topics = [.. Tables(onlyHere).SelectMany(table => table.Topics).Where(topic => topic.Kind == kind)];
        return [.. topics.Distinct()];
    }

    /// <summary>Sets the actor that is asked to flush; null when it has stopped.</summary>
    internal void Attach(IActorRef? actor)
    {
        lock (_lock)
        {
            _actor = actor;
            _isFlushRequested = false;
        }
    }

    internal void OnPeers(IReadOnlyList<PubSubPeer> peers)
    {
        lock (_lock)
        {
            _router.OnPeers(peers);
            ReleaseWaiters();
        }
    }

    /// <summary>Delivers the messages that are next in order. Returns the number to acknowledge, or 0 for none.</summary>
    internal ulong OnBatch(NodeId from, PubSubBatch batch)
    {
        ulong applied;
        lock (_lock) applied = _router.OnBatch(from, batch, _arrived);
        try
        {
            foreach (var message in _arrived) Deliver(message, PatternsOf(message.Channel));
        }
        finally
        {
            _arrived.Clear();
        }
        return applied;
    }

    internal void OnAck(PubSubProtocol.PubSubAck ack)
    {
        lock (_lock) _router.OnAck(ack.From, ack.BatchFrom, ack.BatchTo, ack.Number);
    }

    /// <summary>Adds the batches that are due to a list. Returns whether any batch is unacknowledged.</summary>
    internal bool Flush(TimeSpan now, Distances distances, List<(NodeId To, PubSubBatch Batch)> batches)
    {
        lock (_lock)
        {
            _isFlushRequested = false;
            _router.Flush(now, distances, batches);
            ReleaseWaiters();
            return _router.AwaitsAck;
        }
    }

    /// <summary>Returns null once the message is published, or else a task after which to try again.</summary>
    private Task? TryPublish(Publication message, bool mayPause, out long receivers)
    {
        receivers = 0;
        // No subscription has such a name, and a peer could not decode it.
        if (message.Channel.Name.Length > Topic.MaxNameBytes) return null;
        var patterns = PatternsOf(message.Channel);
        lock (_lock)
        {
            if (mayPause && _router.MustPause(message.Channel, patterns))
                return (_progress ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            _published++;
            receivers = _router.Forward(message, patterns);
            RequestFlush();
        }
        receivers += Deliver(message, patterns);
        return null;
    }

    /// <summary>Returns the subscribed patterns that match a channel.</summary>
    private Topic[] PatternsOf(Topic channel)
    {
        if (channel.Kind != TopicKind.Channel) return [];
        Topic[] all;
        lock (_lock) all = _router.Patterns;
        List<Topic>? matching = null;
        foreach (var pattern in all)
        {
            if (_matches(pattern.Name.Span, channel.Name.Span)) (matching ??= []).Add(pattern);
        }
        return matching is null ? [] : [.. matching];
    }

    private int Deliver(Publication message, ReadOnlySpan<Topic> patterns)
    {
        // The publisher's node may not have refused it: its release may be older, or its discovery off.
        if (IsReserved(message.Channel)) return 0;
        var delivered = Local?.Deliver(message, patterns) ?? 0;
        if (delivered > 0) Interlocked.Add(ref _delivered, delivered);
        return delivered;
    }

    private IEnumerable<SubscriptionTable> Tables(bool onlyHere) => onlyHere ? [_router.Own] : _router.Tables;

    private void RequestFlush()
    {
        if (_isFlushRequested || !_router.CanSend) return;
        _isFlushRequested = true;
        _actor?.Tell(PubSubActor.Flush.Instance, ActorRefs.NoSender);
    }

    private void ReleaseWaiters()
    {
        _progress?.SetResult();
        _progress = null;
        var confirmed = _router.Confirmed;
        while (_unconfirmed.TryPeek(out var first) && first.Version <= confirmed) _unconfirmed.Dequeue().Done.SetResult();
    }
}

/// <summary>The subscribers that are connected to this node. Thread-safe.</summary>
internal interface ILocalSubscribers
{
    /// <summary>Passes a message to its subscribers without waiting. Returns the number of subscriptions that took it.</summary>
    /// <param name="message">The message.</param>
    /// <param name="patterns">The patterns that match its channel.</param>
    int Deliver(Publication message, ReadOnlySpan<Topic> patterns);

    /// <summary>Like <see cref="Deliver"/>, but leaves out the patterns that belong to applications.</summary>
    void Announce(Publication message, ReadOnlySpan<Topic> patterns);
}
