using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Health;

/// <summary>
/// One node's view of which nodes are slow, including itself. Heartbeats detect a node that is down within seconds. This table
/// detects, within a fraction of a second, a node that delays requests. A peer is probed while a request to it is overdue, and
/// its reply reports the state of its storage. Owned by the health actor; not thread-safe.
/// <para>Invariants: (1) apart from a full or damaged disk, a node is slow only if it is much worse than the others, so a
/// cluster that is overloaded as a whole has no slow node; (2) time for which this node was paused is no evidence; (3) an idle,
/// healthy cluster sends no probes once the round trips are known, except between sites.</para>
/// </summary>
/// <param name="self">This node.</param>
/// <param name="slowAfter">The delay at which a node is slow.</param>
internal sealed class HealthTable(NodeId self, TimeSpan slowAfter)
{
    /// <summary>A gap of this many ticks means that this node was paused or idle.</summary>
    private const int PauseTicks = 4;

    /// <summary>A report of lag is repeated at each tick, and holds for this many.</summary>
    private const int ReportTicks = 2;

    /// <summary>With more peers in other sites, each is measured less often.</summary>
    private const int MeasuredPerInterval = 8;

    /// <summary>An overload has ended once no client has waited for this many ticks.</summary>
    private const int OverloadTicks = 80;

    private readonly NodeHealth _own = new(process: 0, slowAfter);
    private readonly Dictionary<NodeId, NodeHealth> _peers = [];
    private readonly Dictionary<NodeId, TimeSpan> _reachedAt = [];
    private readonly List<NodeHealth> _reachable = [];
    private TimeSpan _tickedAt, _reportedUntil;
    private TimeSpan _overloadedSince, _overloadedUntil;
    private bool _hasNewDistance;

    /// <summary>The slow nodes. The instance is replaced when they change. It may include unreachable nodes.</summary>
    public ImmutableDictionary<NodeId, SlowReason> Slow { get; private set; } = ImmutableDictionary<NodeId, SlowReason>.Empty;

    /// <summary>The peers in other sites that have long been silent, or have disconnected and stayed away.</summary>
    public ImmutableHashSet<NodeId> Silent { get; private set; } = [];

    /// <summary>How far the healthy nodes were behind at the last tick. A slow node gets hints instead.</summary>
    public ReplicaLag Lag { get; private set; }

    /// <summary>The distances to the peers in other sites, as of the last tick.</summary>
    public Distances Distances { get; private set; } = Distances.None;

    /// <summary>Whether there are other sites, and none of their nodes replies.</summary>
    public bool IsCutOff { get; private set; }

    /// <summary>The interval between probes of a healthy peer in another site.</summary>
    public TimeSpan MeasureEvery { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The interval between ticks while the table is not idle.</summary>
    public TimeSpan TickInterval => slowAfter / 10;

    /// <summary>Whether the last tick found no unanswered request and no node to watch.</summary>
    public bool IsIdle { get; private set; } = true;

    /// <summary>Whether to probe all peers, because this node's load also reaches those that it sends no request.</summary>
    public bool IsLoaded { get; set; }

    /// <param name="own">The state of this node's storage.</param>
    /// <param name="peers">The links to all other members.</param>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="probes">Receives the peers to probe.</param>
    public void OnTick(StorageHealth own, IReadOnlyList<PeerActivity> peers, TimeSpan now, List<NodeId> probes)
    {
        var elapsed = now - _tickedAt;
        var wasPaused = elapsed > PauseTicks * TickInterval;
        var observed = wasPaused ? TimeSpan.Zero : elapsed;
        _tickedAt = now;
        var margin = TypicalMargin();
        // A pause of this process also delays its disk operations.
        _own.Storage = wasPaused ? own with { WriteDelay = default, ReadDelay = default } : own;
        _own.Measure(elapsed, observed, TypicalWrite(_own), margin, now);
        IsIdle = own.Delay <= TickInterval && !_own.IsWatched(now) && !IsLoaded && now >= _reportedUntil;
        var hasSuspect = _own.IsSuspect(now) || _reachable.Exists(health => health.IsSuspect(now));
        var measureEvery = MeasureEvery * Math.Max(1, Distances.Links.Count / MeasuredPerInterval);
        _reachable.Clear();
        foreach (var peer in peers)
        {
            var health = HealthOf(peer);
            if (!peer.IsReachable)
            {
                health.OnUnreachable(now);
                if (peer.IsRemote && _reachedAt.TryGetValue(peer.Node, out var last) && now - last >= 6 * slowAfter)
                    Silent = Silent.Add(peer.Node);
                continue;
            }
            if (wasPaused) health.OnLocalPause(now);
            if (peer.IsRemote) _reachedAt[peer.Node] = now;
            if (peer.IsRemote) Silent = health.IsLongSilent(now) ? Silent.Add(peer.Node) : Silent.Remove(peer.Node);
            health.Measure(elapsed, observed, TypicalWrite(health), margin, now);
            if (health.TakeProbe(peer, isReference: hasSuspect || IsLoaded, measureEvery, now)) probes.Add(peer.Node);
            IsIdle &= peer.OldestRequestAt is null && !health.IsWatched(now);
            _reachable.Add(health);
        }
        if (_peers.Count > peers.Count) RemoveFormerMembers(peers);
        if (_hasNewDistance) PublishDistances();
        IsCutOff = !Distances.IsEmpty && _reachable.TrueForAll(health => health.Distance is null || health.IsSilent(now));
        Judge(now);
        Lag = _own.LagWith(unanswered: 0);
        for (var i = 0; i < peers.Count; i++)
        {
            if (peers[i] is { IsReachable: true } peer)
                Lag = Lag.Worst(_peers[peer.Node].LagWith(peer.Unanswered, now - (peer.OldestRequestAt ?? now)));
        }
        Lag = Lag with { IsReported = now < _reportedUntil };
    }

    /// <inheritdoc cref="NodeHealth.IsLost"/>
    public bool IsLost(NodeId peer, TimeSpan now) => _peers.GetValueOrDefault(peer)?.IsLost(now) == true;

    /// <summary>Records that clients are waiting for admission.</summary>
    public void OnOverload(TimeSpan now)
    {
        if (now >= _overloadedUntil) _overloadedSince = now;
        _overloadedUntil = now + (OverloadTicks * TickInterval);
    }

    /// <summary>To a slow node, all others may seem to lag.</summary>
    public void OnLagReport(NodeId from, TimeSpan now)
    {
        if (!Slow.ContainsKey(from)) _reportedUntil = now + (ReportTicks * TickInterval);
    }

    public void OnProbeReply(NodeId from, TimeSpan sentAt, StorageHealth storage, TimeSpan now)
    {
        _peers.GetValueOrDefault(from)?.OnProbeReply(sentAt, storage, now);
        _hasNewDistance |= Distances.IsRemote(from);
    }

    private NodeHealth HealthOf(in PeerActivity peer)
    {
        if (!_peers.TryGetValue(peer.Node, out var health) || health.Process != peer.Process)
            health = _peers[peer.Node] = new NodeHealth(peer.Process, slowAfter);
        if (peer.IsRemote != (health.Distance is not null))
        {
            health.Distance = peer.IsRemote ? new DistanceMeter() : null;
            _hasNewDistance = true;
        }
        _hasNewDistance |= peer.IsRemote != Distances.IsRemote(peer.Node);
        return health;
    }

    private void PublishDistances()
    {
        _hasNewDistance = false;
        Distances = new Distances(_peers.Where(static peer => peer.Value.Distance is not null)
            .ToDictionary(static peer => peer.Key, static peer => peer.Value.Distance!.Value));
    }

    /// <summary>
    /// Returns the median duration of the other nodes' recent writes, or zero if this node's writes are prompt.
    /// </summary>
    private TimeSpan TypicalWrite(NodeHealth health)
    {
        if (health.Storage.WriteDelay <= TickInterval) return TimeSpan.Zero;
        var others = _peers.Values.Append(_own).Where(other => other != health).Select(static other => other.Storage.RecentWrite)
            .Where(static duration => duration > TimeSpan.Zero).Order().ToList();
        return others.ElementAtOrDefault(others.Count / 2);
    }

    /// <summary>Returns the median among the peers with which the nearest one is compared.</summary>
    private TimeSpan TypicalMargin() => Distances.IsEmpty
        ? TimeSpan.Zero
        : _reachable.Select(static health => health.UsedMargin).Order().Skip(1).ElementAtOrDefault((_reachable.Count - 1) / 2);

    private void RemoveFormerMembers(IReadOnlyList<PeerActivity> peers)
    {
        foreach (var node in _peers.Keys.Except(peers.Select(static peer => peer.Node)).ToList())
        {
            _peers.Remove(node);
            _reachedAt.Remove(node);
            Slow = Slow.Remove(node);
            Silent = Silent.Remove(node);
            _hasNewDistance |= Distances.IsRemote(node);
        }
    }

    private void Judge(TimeSpan now)
    {
        Judge(_own, now);
        foreach (var health in _reachable) Judge(health, now);
        Publish(self, _own.Reason);
        foreach (var (node, health) in _peers) Publish(node, health.Reason);
    }

    /// <summary>
    /// Compares a node with the median of the reachable peers other than itself. An only peer is compared with this node, and a
    /// node without peers with itself.
    /// </summary>
    private void Judge(NodeHealth health, TimeSpan now)
    {
        if (!health.IsWatched(now)) return;
        var others = _reachable.FindAll(other => other != health);
        if (others.Count == 0) others.Add(_own);
        var overloadedFor = now < _overloadedUntil ? now - _overloadedSince : TimeSpan.Zero;
        health.Judge(HealthBaseline.Of(others), overloadedFor, now);
    }

    private void Publish(NodeId node, SlowReason reason)
    {
        if (Slow.GetValueOrDefault(node) != reason)
            Slow = reason == SlowReason.None ? Slow.Remove(node) : Slow.SetItem(node, reason);
    }
}
