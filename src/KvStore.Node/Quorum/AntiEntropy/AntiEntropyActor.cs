using System.Buffers.Binary;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Binary;
using KvStore.Core.Deletes;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Health;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// /user/kv/anti-entropy: schedules this node's exchanges with other primaries, and the reaping of deleted keys. The exchanges
/// run in the replicas, which own the hash trees. A child of the node supervisor. It keeps no state across restarts, so it then
/// compares all pairs. It reports the copies that may lack writes meanwhile, for this node's heartbeats.
/// </summary>
internal sealed class AntiEntropyActor : ReceiveActor, IWithTimers
{
    /// <summary>
    /// The number of step timeouts after which an exchange or pass is considered lost. Each step ends or fails within one.
    /// </summary>
    private const int WaitInTimeouts = 20;

    /// <summary>A peer with one of these faults cannot store or list all keys.</summary>
    private const CopyFaults BlockingFaults = CopyFaults.DiskFull | CopyFaults.Damaged | CopyFaults.Unrepairable;

    private static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(200);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ClusterContext _node;
    private readonly NodeId _self;
    private readonly AntiEntropySettings _settings;
    private readonly IActorRef _replicas;
    private readonly IActorRef _ringOwner;
    private readonly ExchangeSchedule _schedule;
    private readonly ExchangeJournal _journal = new();
    private readonly LagTracker _lag = new();
    private readonly HashSet<NodeId> _available = [];
    private readonly ReapSchedule _reaps;
    private readonly Dictionary<PartitionId, int> _tombstones = [];
    private readonly ulong _firstSession;
    private readonly HealingCounters _counters;
    private Ring _ring;
    private ulong _sessions;
    private ulong _randomCounter;
    private long _reaped;
    private int _lostMembers;
    private TimeSpan _ringChangedAt;

    public AntiEntropyActor(ClusterContext node, HealingCounters counters, IActorRef replicas, IActorRef ringOwner)
    {
        _node = node;
        _self = node.Settings.Id;
        _settings = node.Settings.AntiEntropy;
        _counters = counters;
        _replicas = replicas;
        _ringOwner = ringOwner;
        _firstSession = (ulong)node.Start.Number << 32;
        var timeout = _settings.Timeout * WaitInTimeouts;
        _schedule = new ExchangeSchedule(_settings.Interval, _settings.RetryAfter, timeout, _settings.Limit)
        {
            Affordable = node.Settings.Memory.MaxExchanges / node.Settings.Memory.MaxRepairScale,
        };
        _reaps = new ReapSchedule(_settings.ReapInterval, timeout, _settings.Limit);
        _ring = node.Ring.Value!;
        OnRing(_ring);
        Receive<CurrentRing.RingChanged>(changed => OnRing(changed.Ring));
        Receive<Tick>(_ => OnTick());
        Receive<MarkDirty>(OnDirty);
        Receive<ReplicaExchanges.Ended>(OnEnded);
        Receive<ReplicaExchanges.Progressed>(m => _schedule.OnProgress(m.Pair, Now));
        Receive<ReplicaExchanges.ReplicaIncomplete>(m => OnIncomplete(m.Partition));
        Receive<ReplicaReaping.Ended>(OnReaped);
        Receive<ReplicaClosing.EpochMustEnd>(OnEpochMustEnd);
        Receive<CompareNow>(m => MarkAll(pair => pair.Partition == m.Partition));
        Receive<ReapNow>(m => _reaps.Expedite(m.Partition, Now));
        Receive<Repair>(_ =>
        {
            _journal.ResetResults();
            Sender.Tell(new RepairBegun(MarkAll(_ => true)));
        });
        Receive<GetStatus>(_ => Sender.Tell(_journal.Status(_tombstones.Values.Sum(), _reaped)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(ClusterContext node, HealingCounters counters, IActorRef replicas, IActorRef ringOwner) =>
        LocalProps.Of(() => new AntiEntropyActor(node, counters, replicas, ringOwner));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ReplicaExchanges.ReplicaIncomplete));
        Context.System.EventStream.Subscribe(Self, typeof(ReplicaExchanges.Ended));
        Context.System.EventStream.Subscribe(Self, typeof(ReplicaExchanges.Progressed));
        Context.System.EventStream.Subscribe(Self, typeof(ReplicaClosing.EpochMustEnd));
        Context.System.EventStream.Subscribe(Self, typeof(MarkDirty));
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        _replicas.Tell(ReportIfIncomplete.Instance);
        // An earlier process has taken its marks with it, and may have missed or discarded writes of any partition.
        if (_node.Start.Number > 1) MarkUncompared(_ => true);
        ScheduleLagging(_journal.Pairs);
        PublishLag();
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickEvery);
    }

    protected override void PostRestart(Exception reason)
    {
        MarkUncompared(_ => true);
        base.PostRestart(reason);
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <summary>Updates the pairs to compare and the partitions to reap from a new ring.</summary>
    private void OnRing(Ring ring)
    {
        _ringChangedAt = Now;
        var pairs = PairsOf(ring, _self).ToList();
        var changed = pairs.Except(_journal.Pairs).Concat(_journal.Pairs.Except(pairs)).Select(one => one.Partition).ToHashSet();
        var before = _ring;
        _ring = ring;
        _schedule.OnPairs(pairs, Now, NextRandom);
        _journal.OnPairs(pairs);
        _lag.OnPairs(pairs);
        // The quorum of an earlier write may be in one site.
        if (ring.HasSites && !before.HasSites) MarkUncompared(_ => true);
        TakeOverMarks(before);
        ReplaceLostHints(before);
        ScheduleLagging(_journal.Pairs);
        PublishLag();
        // An incomplete primary must compare with its new peers too, and a move from it waits for that.
        var incomplete = _node.Disk.Incomplete;
        MarkAll(pair => incomplete[pair.Partition.Value] && changed.Contains(pair.Partition)
            && ring.PreferenceList(pair.Partition, ring.Replicas).OldPrimaries.Contains(_self));
        // A partition with a single primary has no pairs, but its deleted keys must still be reaped.
        _reaps.OnPartitions(ring.PartitionsOf(_self, ring.Replicas), Now, NextRandom);
        // A replica that only waited to compare with a lost member is complete after its next exchange.
        var lost = ring.Members.Count(member => ring.IsLost(member.Id));
        if (lost > _lostMembers) _replicas.Tell(ReportIfIncomplete.Instance);
        _lostMembers = lost;
    }

    /// <summary>A primary that leaves a partition takes its marks with it, so the remaining ones compare their copies.</summary>
    private void TakeOverMarks(Ring before)
    {
        foreach (var pair in _journal.Pairs)
        {
            var departed = OldPrimariesIn(before, pair).Except(OldPrimariesIn(_ring, pair)).ToList();
            if (departed.Count == 0) continue;
            var hadMarks = departed.Exists(node => _node.Descriptions.Of(node) is { Lag.IsNone: false });
            if (hadMarks) _lag.MarkUncompared(pair);
            else _lag.MarkMoved(pair);
        }

        static IEnumerable<NodeId> OldPrimariesIn(Ring ring, ExchangePair pair) =>
            ring.PreferenceList(pair.Partition, ring.Replicas).OldPrimaries;
    }

    /// <summary>A lost member may have been the fallback for any partition of which it was no primary.</summary>
    private void ReplaceLostHints(Ring before)
    {
        foreach (var lost in before.Members.Where(member => _ring.IsLost(member.Id) && !before.IsLost(member.Id)))
        {
            foreach (var pair in _journal.Pairs)
            {
                if (!before.PreferenceList(pair.Partition, before.Replicas).IsPrimary(lost.Id)) _lag.MarkMoved(pair);
            }
        }
    }

    private void OnDirty(MarkDirty dirty)
    {
        var pair = new ExchangePair(dirty.Partition, dirty.Primary);
        _schedule.MarkDirty(pair, Now);
        if (!dirty.LacksWrites) return;
        if (dirty.Primary == _self) _lag.MarkUncompared(dirty.Partition);
        else if (_lag.MarkBehind(pair)) PublishLag();
    }

    /// <summary>The lost data may include writes whose hints are here. Another primary then lacks them too.</summary>
    private void OnIncomplete(PartitionId partition)
    {
        MarkAll(pair => pair.Partition == partition);
        MarkUncompared(pair => pair.Partition == partition && pair.IsServing(_ring, _self));
    }

    private void OnTick()
    {
        _schedule.Observe(_node.Disk.Incomplete.Contains(true), _node.Peers.Health.Distances.LongestRoundTrip);
        ObserveMembers();
        if (AreAllMembersHeard()) ScheduleLagging(_lag.MarkComparedBeforeHints());
        PublishLag();
        Begin();
        while (_reaps.TakeDue(Now) is { } partition) _replicas.Tell(new ReplicaReaping.Start(partition, Self));
    }

    /// <summary>Retries the dirty pairs of a member that has recovered, whose backoff may have grown to minutes.</summary>
    private void ObserveMembers()
    {
        _available.RemoveWhere(member => !_ring.Contains(member) || !IsAvailable(member));
        foreach (var member in _ring.Members)
        {
            if (IsAvailable(member.Id) && _available.Add(member.Id))
                _schedule.RetryDirty(pair => member.Id == _self || member.Id == pair.Peer, Now);
        }
        _lag.OnAvailability(_available.Contains);
    }

    /// <summary>Whether a member can complete exchanges.</summary>
    private bool IsAvailable(NodeId member) => member == _self
        ? !_node.Disk.IsFull
        : NodeSafety.PeerDescription(_node, member) is { } peer && (peer.Copies.Faults & BlockingFaults) == CopyFaults.None;

    private void PublishLag() => _node.Descriptions.OwnLag = _lag.Describe(_ring, _self);

    private void Begin()
    {
        var hinted = _ring.Members
            .SelectMany(member => NodeSafety.PeerDescription(_node, member.Id)?.HintsFor ?? [])
            .Concat(_node.Descriptions.OwnHintsFor).ToHashSet();
        while (_schedule.TakeDue(Now, HasHeartbeat, AwaitsHints) is { } pair)
        {
            _lag.OnBegun(pair, mayPrecedeHints: AwaitsHints(pair.Peer) || !AreAllMembersHeard());
            _replicas.Tell(
                new ReplicaExchanges.Start(pair.Partition, pair.Peer, _firstSession + ++_sessions) { Recheck = RecheckOf(pair) });
        }

        bool AwaitsHints(NodeId peer) => hinted.Contains(_self) || hinted.Contains(peer);
    }

    /// <summary>A peer without one may have no replicas yet. An exchange would hold its place until the timeout.</summary>
    private bool HasHeartbeat(NodeId peer) => NodeSafety.PeerDescription(_node, peer) is not null;

    /// <summary>Any other member may have hints that no heartbeat reports.</summary>
    private bool AreAllMembersHeard() =>
        _ring.Members.All(member => member.Id == _self || _ring.IsLost(member.Id) || HasHeartbeat(member.Id));

    /// <summary>Heartbeats do not report the latest hints, which arrive soon after their target has connected.</summary>
    private Recheck RecheckOf(ExchangePair pair)
    {
        if (!_lag.IsLagging(pair)) return Recheck.AfterRecentWrite;
        var isNewlyLinked = Now - _node.Peers.Find(pair.Peer)?.OpenedAt < _settings.Exchange.SecondLookAfter;
        var needsRefill = _node.Disk.Incomplete[pair.Partition.Value];
        return isNewlyLinked && !needsRefill ? Recheck.Always : Recheck.Never;
    }

    private void OnEnded(ReplicaExchanges.Ended ended)
    {
        _journal.OnEnded(ended);
        HealingCounters.OnExchange(ended.Outcome, ended.Sent, ended.Received);
        if (!ended.WasInitiator) return;
        var differed = ended.Sent + ended.Received > 0;
        var isComplete = ended.Outcome == ExchangeEnd.Complete;
        // A refill ends like this too, each time that it has made the tree grow.
        var wasDeclined = ended.Outcome is ExchangeEnd.Busy or ExchangeEnd.TreeIncomplete or ExchangeEnd.StaleEpoch;
        var isUrgent = differed || _lag.IsLagging(ended.Pair);
        if (wasDeclined && isUrgent) _schedule.OnDeclined(ended.Pair, Now);
        else _schedule.OnEnded(ended.Pair, isComplete, Now, NextRandom(), differed);
        ScheduleLagging(_lag.OnEnded(ended.Pair, isComplete, ended.HasMerged));
        if (differed)
            _log.Info(
                "Exchange of {Pair}: {Outcome}, {Sent} keys sent, {Received} received", ended.Pair, ended.Outcome, ended.Sent,
                ended.Received);
        Begin();
    }

    private void OnReaped(ReplicaReaping.Ended ended)
    {
        _reaps.OnEnded(ended.Partition, Now, NextRandom());
        _tombstones[ended.Partition] = ended.Waiting;
        _reaped += ended.Reaped;
        HealingCounters.OnReaped(ended.Reaped);
        _counters.SetTombstones(_tombstones.Values.Sum());
    }

    /// <summary>
    /// A new epoch makes all partitions fence, and outdates an operator's plan. One in each reap interval serves all replicas.
    /// </summary>
    private void OnEpochMustEnd(ReplicaClosing.EpochMustEnd request)
    {
        if (Now - _ringChangedAt >= _settings.ReapInterval)
            _ringOwner.Tell(new RingCommands.EndEpoch(request.Epoch, Rewinds: false));
    }

    private int MarkAll(Func<ExchangePair, bool> which)
    {
        var marked = _journal.Pairs.Where(which).ToList();
        foreach (var pair in marked) _schedule.MarkDirty(pair, Now);
        return marked.Count;
    }

    private void MarkUncompared(Func<ExchangePair, bool> which)
    {
        foreach (var pair in _journal.Pairs.Where(which)) _lag.MarkUncompared(pair);
    }

    /// <summary>A pair with a new primary waits until that is filled. An exchange would copy its partition key by key.</summary>
    private void ScheduleLagging(IEnumerable<ExchangePair> pairs)
    {
        foreach (var pair in pairs.Where(pair => _lag.IsLagging(pair) && pair.IsServing(_ring, _self)))
            _schedule.MarkDirtyAfterHints(pair, Now);
    }

    private static IEnumerable<ExchangePair> PairsOf(Ring ring, NodeId self) =>
        from partition in ring.PartitionsOf(self, ring.Replicas)
        from primary in ring.SurvivingPrimaries(partition)
        where primary != self
        select new ExchangePair(partition, primary);

    /// <summary>
    /// Returns jitter between 0 and 1, to spread work over time. It differs between nodes, and is deterministic.
    /// </summary>
    private double NextRandom()
    {
        Span<byte> bytes = stackalloc byte[NodeId.Size + sizeof(ulong)];
        _self.Write(bytes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[NodeId.Size..], ++_randomCounter);
        return (StableHash.Of(bytes) >> 11) / (double)(1L << 53);
    }

    /// <summary>Gives priority to the exchange with a primary of this partition.</summary>
    /// <param name="Partition">The partition.</param>
    /// <param name="Primary">The other primary, or this node to compare with all of them.</param>
    /// <param name="LacksWrites">Whether it may lack acknowledged writes, and so counts as catching up until then.</param>
    public sealed record MarkDirty(PartitionId Partition, NodeId Primary, bool LacksWrites = false) : ILocalMessage;

    /// <summary>Compares a local partition with each of its other primaries soon.</summary>
    public sealed record CompareNow(PartitionId Partition) : ILocalMessage;

    /// <summary>Starts reaping a local partition's deleted keys soon.</summary>
    public sealed record ReapNow(PartitionId Partition) : ILocalMessage;

    /// <summary>Compares every partition with all its primaries now. The reply is <see cref="RepairBegun"/>.</summary>
    public sealed class Repair : ILocalMessage
    {
        public static readonly Repair Instance = new();
    }

    /// <summary>The number of exchanges that were scheduled. <see cref="GetStatus"/> reports their progress.</summary>
    public sealed record RepairBegun(int Pairs);

    /// <summary>Requests an <see cref="AntiEntropyStatus"/>.</summary>
    public sealed class GetStatus : ILocalMessage
    {
        public static readonly GetStatus Instance = new();
    }

    /// <summary>
    /// To every replica: publishes <see cref="ReplicaExchanges.ReplicaIncomplete"/> if the replica is incomplete.
    /// </summary>
    public sealed class ReportIfIncomplete : ILocalMessage
    {
        public static readonly ReportIfIncomplete Instance = new();
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
