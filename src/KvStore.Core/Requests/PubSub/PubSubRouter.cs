using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Core.PubSub;

/// <summary>
/// One node's part of publish/subscribe. It tells the other nodes how many subscribers it has for each topic, keeps what they
/// tell it, and forwards each message to the nodes that have subscribers. Nothing is sent until the feature is used.
/// <para>Owned by the node's hub; not thread-safe.</para>
/// <para>Invariants: (1) a peer receives this node's messages in order, each at most once; (2) a message is dropped only if the
/// link to the peer closes, the peer restarts, or its queue is full; (3) a peer whose subscriptions are not fully known is sent
/// every message, so a node that has just started loses none; (4) once losses stop, every linked peer learns the current
/// counts.</para>
/// </summary>
/// <param name="process">This node's process.</param>
/// <param name="options">The limits and timing.</param>
internal sealed class PubSubRouter(ulong process, PubSubOptions options)
{
    private readonly List<Peer> _peers = [];
    private Topic[]? _patterns;

    /// <summary>This node's subscriptions. Only <see cref="SetSubscribers"/> changes them.</summary>
    public SubscriptionTable Own { get; } = new();

    /// <summary>
    /// The patterns of all nodes. Matching can take long, so the caller matches this snapshot outside its lock, and passes those
    /// that match a channel to the methods below.
    /// </summary>
    public Topic[] Patterns => _patterns ??= [.. Own.Patterns.Union(_peers.SelectMany(static peer => peer.Table.Patterns))];

    /// <summary>The number of changes to this node's subscriptions so far.</summary>
    public long Version { get; private set; }

    /// <summary>The version up to which every reachable peer that is not late knows this node's subscriptions.</summary>
    public long Confirmed
    {
        get
        {
            var confirmed = Version;
            foreach (var peer in _peers)
            {
                if (peer.IsAwaited) confirmed = Math.Min(confirmed, peer.Outbox.Known);
            }
            return confirmed;
        }
    }

    /// <summary>The number of messages that were given up, counted once for each peer.</summary>
    public long Dropped { get; private set; }

    /// <summary>Whether <see cref="Flush"/> has a new batch to send.</summary>
    public bool CanSend => _peers.Exists(static peer => peer.View.IsLinked && peer.Outbox.CanSend);

    /// <summary>Whether <see cref="Flush"/> must be called again, to resend batches and to find late peers.</summary>
    public bool AwaitsAck => _peers.Exists(static peer => peer.View.IsLinked && peer.Outbox.AwaitsAck);

    /// <summary>The subscriptions of this node and of the reachable ones.</summary>
    public IEnumerable<SubscriptionTable> Tables =>
        _peers.Where(peer => peer.View.IsReachable).Select(peer => peer.Table).Prepend(Own);

    public void SetSubscribers(Topic topic, int subscribers)
    {
        Set(Own, topic, subscribers);
        Version++;
        foreach (var peer in _peers) peer.Outbox.OnChanged(topic, Version);
    }

    /// <summary>Whether a message on this channel would be delivered here or sent to a peer.</summary>
    public bool MayHaveReceivers(Topic channel, ReadOnlySpan<Topic> patterns = default)
    {
        foreach (var peer in _peers)
        {
            if (peer.View.IsLinked && peer.Wants(channel, patterns)) return true;
        }
        return Own.ReceiversOf(channel, patterns) > 0;
    }

    /// <summary>Whether a publisher on this channel should wait, because a peer that keeps up has a long queue.</summary>
    public bool MustPause(Topic channel, ReadOnlySpan<Topic> patterns = default)
    {
        foreach (var peer in _peers)
        {
            if (peer.Outbox.QueuedBytes >= options.PauseBytes && peer.IsAwaited && peer.Wants(channel, patterns)) return true;
        }
        return false;
    }

    /// <summary>Queues a message for the peers. Returns the number of subscriptions on reachable peers that it is for.</summary>
    public long Forward(Publication message, ReadOnlySpan<Topic> patterns)
    {
        var total = 0L;
        foreach (var peer in _peers)
        {
            if (!peer.View.IsLinked) continue;
            var receivers = peer.Table.ReceiversOf(message.Channel, patterns);
            if (receivers == 0 && peer.IsComplete) continue;
            if (!peer.Outbox.Add(message)) Dropped++;
            else if (peer.View.IsReachable) total += receivers;
        }
        return total;
    }

    /// <summary>Adopts the current view of the other members. A process that is gone is forgotten with all its state.</summary>
    public void OnPeers(IReadOnlyList<PubSubPeer> views)
    {
        var before = _peers.ToList();
        _peers.Clear();
        foreach (var view in views)
        {
            var peer = before.Find(known => known.View.Node == view.Node && known.View.Process == view.Process)
                ?? new Peer(new PeerOutbox(process, view.Process, Own, options)) { Table = new SubscriptionTable() };
            if (!view.IsLinked)
            {
                Dropped += peer.Outbox.OnLinkClosed();
                peer.Early.Clear();
            }
            peer.View = view;
            _peers.Add(peer);
        }
        foreach (var gone in before.Except(_peers))
        {
            Dropped += gone.Outbox.OnLinkClosed();
            _patterns = null;
        }
    }

    /// <summary>
    /// Applies a peer's batches in order. Returns the number to acknowledge once the messages are delivered, or 0 for none.
    /// </summary>
    public ulong OnBatch(NodeId from, PubSubBatch batch, List<Publication> messages)
    {
        if (batch.To != process || Find(from, batch.From) is not { } peer) return 0;
        if (batch.Number <= peer.Received) return peer.Received;
        // The first batch may have any number, because this node may have forgotten a peer that has not forgotten it.
        if (peer.Received > 0 && batch.Number > peer.Received + 1)
        {
            if (batch.Number - peer.Received <= PubSubOptions.MaxBatchesInFlight) peer.Early[batch.Number] = batch;
            return 0;
        }
        Apply(peer, batch, messages);
        while (peer.Early.Remove(peer.Received + 1, out var next)) Apply(peer, next, messages);
        // Until it has a snapshot, the peer sends all its messages here.
        peer.Outbox.RequestSnapshot();
        return peer.Received;
    }

    /// <summary>Handles an acknowledgment, which repeats the processes and the number of its batch.</summary>
    public void OnAck(NodeId from, ulong batchFrom, ulong batchTo, ulong number)
    {
        if (batchFrom == process) Find(from, batchTo)?.Outbox.OnAck(number);
    }

    /// <summary>Adds the batches that are due to a list.</summary>
    public void Flush(TimeSpan now, Distances distances, List<(NodeId To, PubSubBatch Batch)> batches)
    {
        foreach (var peer in _peers)
        {
            var node = peer.View.Node;
            if (peer.View.IsLinked) peer.Outbox.Flush(node, distances.Links.GetValueOrDefault(node), Version, now, batches);
        }
    }

    private void Apply(Peer peer, PubSubBatch batch, List<Publication> messages)
    {
        if (batch.StartsSnapshot)
        {
            peer.Table = new SubscriptionTable();
            _patterns = null;
        }
        foreach (var (topic, subscribers) in batch.Counts) Set(peer.Table, topic, subscribers);
        peer.Received = batch.Number;
        peer.IsComplete = batch.IsComplete;
        messages.AddRange(batch.Messages.AsSpan());
    }

    private void Set(SubscriptionTable table, Topic topic, int subscribers)
    {
        table.Set(topic, subscribers);
        if (topic.Kind == TopicKind.Pattern) _patterns = null;
    }

    private Peer? Find(NodeId node, ulong itsProcess) =>
        _peers.Find(peer => peer.View.Node == node && peer.View.Process == itsProcess);

    private sealed class Peer(PeerOutbox outbox)
    {
        public PeerOutbox Outbox => outbox;

        public PubSubPeer View { get; set; }

        public required SubscriptionTable Table { get; set; }

        /// <summary>Whether <see cref="Table"/> holds a whole snapshot.</summary>
        public bool IsComplete { get; set; }

        /// <summary>The number of the last batch from it.</summary>
        public ulong Received { get; set; }

        /// <summary>The batches that have overtaken a large or lost one. The peer's window bounds their size.</summary>
        public Dictionary<ulong, PubSubBatch> Early { get; } = [];

        public bool IsAwaited => View.IsReachable && !outbox.IsLate;

        public bool Wants(Topic channel, ReadOnlySpan<Topic> patterns) => !IsComplete || Table.ReceiversOf(channel, patterns) > 0;
    }
}

/// <summary>Another member of the ring, as this node sees it.</summary>
/// <param name="Node">The member.</param>
/// <param name="Process">The process of its last handshake.</param>
/// <param name="IsLinked">Whether the link to it is open.</param>
/// <param name="IsReachable">Whether it is linked, and not suspected by the failure detector.</param>
internal readonly record struct PubSubPeer(NodeId Node, ulong Process, bool IsLinked, bool IsReachable);
