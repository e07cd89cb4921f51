using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Core.Gossip;

/// <summary>
/// One node's view of all members' heartbeats and reachability. Heartbeat counters spread by push-pull gossip (van Renesse,
/// Minsky, Hayden 1998). A phi accrual detector and the state of its connection determine whether each peer is reachable.
/// <para>Owned by the gossip actor; not thread-safe. It tracks only members of the ring.</para>
/// <para>Invariants: (1) a stored heartbeat is replaced only by a newer one; (2) gossip never overwrites this node's own
/// heartbeat; (3) a suspicion is local to this node and never changes ownership.</para>
/// </summary>
internal sealed class GossipTable
{
    private readonly SortedDictionary<NodeId, Peer> _peers = [];
    private readonly GossipOptions _options;
    private Heartbeat _own;
    private TimeSpan? _tickDueAt;
    private Reachability _reachability = Reachability.All;
    private ImmutableDictionary<NodeId, NodeDescription> _descriptions;

    /// <param name="self">This node's initial heartbeat: its id, start number and address.</param>
    /// <param name="options">Timing.</param>
    public GossipTable(Heartbeat self, GossipOptions options)
    {
        _own = self;
        _descriptions = ImmutableDictionary<NodeId, NodeDescription>.Empty.Add(self.Node, self.Description);
        _options = options;
    }

    /// <summary>The cluster; messages of another are ignored.</summary>
    public ClusterId Cluster { get; private set; }

    /// <summary>This node's current view of reachability.</summary>
    public Reachability Reachability => _reachability;

    /// <summary>The descriptions of all known nodes, including this one.</summary>
    public ImmutableDictionary<NodeId, NodeDescription> Descriptions => _descriptions;

    /// <summary>The latest heartbeats of the peers, ordered by id, followed by this node's own.</summary>
    public IEnumerable<Heartbeat> Heartbeats => _peers.Values.Select(peer => peer.LastHeartbeat).OfType<Heartbeat>().Append(_own);

    /// <summary>Replaces the set of peers with the members of a new ring.</summary>
    public void OnRing(Ring ring, TimeSpan now)
    {
        Cluster = ring.Cluster;
        _own = _own with { Epoch = ring.Epoch };
        foreach (var gone in _peers.Keys.Where(node => !ring.Contains(node)).ToList())
            _peers.Remove(gone);
        _descriptions = _descriptions.RemoveRange(_descriptions.Keys.Where(node => node != _own.Node && !ring.Contains(node)));
        foreach (var member in ring.Members.Where(member => member.Id != _own.Node && !_peers.ContainsKey(member.Id)))
            _peers.Add(member.Id, new Peer(new PhiDetector(_options), now));
    }

    /// <summary>Sets the description that this node reports.</summary>
    public void OnDescribed(NodeDescription description, List<GossipEffect> effects)
    {
        _own = _own with { Description = description };
        Describe(_own, effects);
    }

    /// <summary>Sets the position that this node reports.</summary>
    public void OnSynced(DataPosition? position) => _own = _own with { Position = position };

    /// <summary>
    /// Updates reachability, advances this node's heartbeat and gossips with a few peers. Call once per interval.
    /// </summary>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="random">Chooses the peers.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnTick(TimeSpan now, ulong random, List<GossipEffect> effects)
    {
        UpdateReachability(now, effects);
        _tickDueAt = now + _options.Interval;
        _own = _own with
        {
            Count = _own.Count + 1,
            Suspects = [.. _reachability.Unreachable.Order().Take(Heartbeat.MaxSuspects)],
        };
        OfferTo(Choose(random).Union(_peers.Keys.Where(node => _peers[node].OwesReply)), effects);
    }

    /// <summary>Begins an exchange with each of these peers.</summary>
    public void OfferTo(IEnumerable<NodeId> peers, List<GossipEffect> effects)
    {
        GossipMessage.Offer? offer = null;
        foreach (var peer in peers)
            effects.Add(new GossipEffect.Send(
                peer, offer ??= new GossipMessage.Offer(Cluster, [.. Heartbeats.Select(heartbeat => heartbeat.Digest)])));
    }

    public void OnMessage(NodeId from, GossipMessage message, TimeSpan now, List<GossipEffect> effects)
    {
        if (message.Cluster != Cluster || Cluster.IsNone)
            return;
        switch (message)
        {
            case GossipMessage.Offer offer:
                effects.Add(new GossipEffect.Send(from, Compare(offer)));
                break;
            case GossipMessage.Exchange exchange:
                OnReply(from, now, effects);
                Merge(exchange.Newer, now, effects);
                var wanted = exchange.Requested.Select(Find).OfType<Heartbeat>();
                effects.Add(new GossipEffect.Send(from, new GossipMessage.Rest(Cluster, [.. wanted])));
                break;
            case GossipMessage.Rest rest:
                Merge(rest.Newer, now, effects);
                break;
        }
    }

    /// <summary>Records a new connection to a peer. This proves that the peer is alive, and clears any suspicion.</summary>
    public void OnConnected(NodeId peer, TimeSpan now, List<GossipEffect> effects)
    {
        if (!_peers.TryGetValue(peer, out var known))
            return;
        if (known.LastHeartbeat is null)
            known.Since = now;
        else
            known.Detector.OnBeat(now);
        OnReply(peer, now, effects);
    }

    /// <summary>
    /// Records that the connection to a peer broke or could not be opened. The peer is unreachable immediately, until it replies
    /// or its backoff ends.
    /// </summary>
    public void OnConnectionLost(NodeId peer, TimeSpan now, List<GossipEffect> effects)
    {
        if (!_peers.TryGetValue(peer, out var known))
            return;
        known.Backoff.OnConnectionLost(now);
        if (_reachability.IsReachable(peer))
            UpdateReachability(now, effects);
    }

    /// <summary>Records that a peer answers no probes. It is unreachable until it replies to this node itself.</summary>
    public void OnProbesLost(NodeId peer, TimeSpan now, List<GossipEffect> effects)
    {
        if (!_peers.TryGetValue(peer, out var known) || known.OwesReply)
            return;
        known.OwesReply = true;
        UpdateReachability(now, effects);
        OfferTo([peer], effects);
    }

    /// <summary>Returns a peer's current phi value, for diagnostics.</summary>
    public double Phi(NodeId peer, TimeSpan now) => _peers.TryGetValue(peer, out var known) ? known.Detector.Phi(now) : 0;

    private void OnReply(NodeId peer, TimeSpan now, List<GossipEffect> effects)
    {
        if (!_peers.TryGetValue(peer, out var known))
            return;
        known.Backoff.OnReply();
        known.OwesReply = false;
        if (!_reachability.IsReachable(peer))
            UpdateReachability(now, effects);
    }

    private void UpdateReachability(TimeSpan now, List<GossipEffect> effects)
    {
        DiscountLocalPause(now);
        var unreachable = ImmutableHashSet.CreateBuilder<NodeId>();
        foreach (var (node, peer) in _peers)
        {
            if (IsSilent(peer, now) || peer.OwesReply || peer.Backoff.IsActive(now))
                unreachable.Add(node);
        }

        if (unreachable.SetEquals(_reachability.Unreachable))
            return;
        _reachability = new Reachability(_reachability.Version + 1, unreachable.ToImmutable());
        effects.Add(new GossipEffect.ReachabilityChanged(_reachability));
    }

    /// <summary>
    /// A tick that is overdue by a whole interval means that this process was paused. It could not receive heartbeats meanwhile,
    /// so that time does not count as the silence of its peers.
    /// </summary>
    private void DiscountLocalPause(TimeSpan now)
    {
        if (now - _tickDueAt is not { } pause || pause <= _options.Interval)
            return;
        _tickDueAt = now;
        foreach (var peer in _peers.Values)
        {
            peer.Since = peer.Since + pause < now ? peer.Since + pause : now;
            peer.Detector.OnLocalPause(pause, now);
        }
    }

    /// <summary>
    /// Whether a peer is suspected. A peer without any heartbeat gets a grace period for gossip to reach this node.
    /// </summary>
    private bool IsSilent(Peer peer, TimeSpan now) =>
        peer.LastHeartbeat is null
            ? now - peer.Since > 5 * _options.Interval + _options.AcceptablePause
            : peer.Detector.Phi(now) >= _options.PhiThreshold;

    private GossipMessage.Exchange Compare(GossipMessage.Offer offer)
    {
        var newer = ImmutableArray.CreateBuilder<Heartbeat>();
        var wanted = ImmutableArray.CreateBuilder<NodeId>();
        var offered = new Dictionary<NodeId, HeartbeatDigest>();
        foreach (var digest in offer.Digests)
            offered[digest.Node] = digest;
        foreach (var heartbeat in Heartbeats)
        {
            if (!offered.TryGetValue(heartbeat.Node, out var digest) || heartbeat.Digest.IsNewerThan(digest))
                newer.Add(heartbeat);
        }

        foreach (var digest in offer.Digests)
        {
            if (_peers.TryGetValue(digest.Node, out var peer)
                && (peer.LastHeartbeat is null || digest.IsNewerThan(peer.LastHeartbeat.Digest)))
                wanted.Add(digest.Node);
        }

        return new GossipMessage.Exchange(Cluster, newer.DrainToImmutable(), wanted.DrainToImmutable());
    }

    private void Merge(ImmutableArray<Heartbeat> heartbeat, TimeSpan now, List<GossipEffect> effects)
    {
        var recovered = false;
        foreach (var beat in heartbeat)
        {
            if (!_peers.TryGetValue(beat.Node, out var peer))
                continue;
            if (peer.LastHeartbeat is not null && !beat.Digest.IsNewerThan(peer.LastHeartbeat.Digest))
                continue;
            if (peer.LastHeartbeat is null || beat.Start > peer.LastHeartbeat.Start)
            {
                peer.Detector = new PhiDetector(_options);
                effects.Add(new GossipEffect.PeerStarted(beat.Node, beat.Start, beat.Address));
            }

            if (beat.Epoch > _own.Epoch)
                effects.Add(new GossipEffect.NewerRingSeen(beat.Node, beat.Epoch));
            peer.LastHeartbeat = beat;
            Describe(beat, effects);
            peer.Detector.OnBeat(now);
            recovered |= !_reachability.IsReachable(beat.Node);
        }

        if (recovered)
            UpdateReachability(now, effects);
    }

    private void Describe(Heartbeat beat, List<GossipEffect> effects)
    {
        if (_descriptions.TryGetValue(beat.Node, out var known) && known == beat.Description)
            return;
        _descriptions = _descriptions.SetItem(beat.Node, beat.Description);
        effects.Add(new GossipEffect.DescriptionsChanged(_descriptions));
    }

    private Heartbeat? Find(NodeId node) =>
        node == _own.Node ? _own : _peers.TryGetValue(node, out var peer) ? peer.LastHeartbeat : null;

    /// <summary>
    /// Returns a few distinct random peers. Suspects are included, because only contact shows that they have recovered.
    /// </summary>
    private IEnumerable<NodeId> Choose(ulong random)
    {
        var candidates = _peers.Keys.ToList();
        for (var chosen = 0; chosen < _options.Fanout && candidates.Count > 0; chosen++)
        {
            var index = (int)(random % (ulong)candidates.Count);
            random = random / (ulong)candidates.Count * 6364136223846793005UL + 1442695040888963407UL;
            yield return candidates[index];
            candidates.RemoveAt(index);
        }
    }

    private sealed class Peer(PhiDetector detector, TimeSpan since)
    {
        public PhiDetector Detector { get; set; } = detector;

        public ConnectionBackoff Backoff { get; } = new();

        public bool OwesReply { get; set; }

        public TimeSpan Since { get; set; } = since;

        public Heartbeat? LastHeartbeat { get; set; }
    }
}

/// <summary>An action that a <see cref="GossipTable"/> requests from its driver.</summary>
internal abstract record GossipEffect
{
    private GossipEffect()
    {
    }

    /// <summary>Send to a peer.</summary>
    public sealed record Send(NodeId To, GossipMessage Message) : GossipEffect;

    /// <summary>Publish the new reachability.</summary>
    public sealed record ReachabilityChanged(Reachability Reachability) : GossipEffect;

    /// <summary>Publish the node descriptions, because one has changed.</summary>
    public sealed record DescriptionsChanged(ImmutableDictionary<NodeId, NodeDescription> Descriptions) : GossipEffect;

    /// <summary>A peer has a newer ring than this node. The ring log should request it.</summary>
    public sealed record NewerRingSeen(NodeId Peer, RingEpoch Epoch) : GossipEffect;

    /// <summary>A peer has started or restarted. Any state about its previous process is invalid.</summary>
    public sealed record PeerStarted(NodeId Peer, uint Start, string Address) : GossipEffect;
}
