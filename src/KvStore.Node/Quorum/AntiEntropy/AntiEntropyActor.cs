using System.Buffers.Binary;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Binary;
using KvStore.Core.Deletes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Health;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// /user/kv/anti-entropy: schedules this node's exchanges with other primaries, and the reaping of deleted keys. The exchanges
/// run in the replicas, which own the hash trees. A child of the node supervisor. It keeps no state across restarts, so a pair
/// that was marked dirty then waits for its periodic exchange.
/// </summary>
internal sealed class AntiEntropyActor : ReceiveActor, IWithTimers
{
    /// <summary>
    /// The number of step timeouts after which an exchange or pass is considered lost. Each step ends or fails within one.
    /// </summary>
    private const int WaitInTimeouts = 20;

    private static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(200);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly NodeId _self;
    private readonly AntiEntropySettings _settings;
    private readonly CurrentReachability _reachability;
    private readonly CurrentHealth _health;
    private readonly IActorRef _replicas;
    private readonly IActorRef _ringOwner;
    private readonly ExchangeSchedule _schedule;
    private readonly ExchangeJournal _journal = new();
    private readonly ReapSchedule _reaps;
    private readonly Dictionary<PartitionId, int> _tombstones = [];
    private readonly ulong _firstSession;
    private readonly HealingCounters _counters;
    private ulong _sessions;
    private ulong _randomCounter;
    private long _reaped;
    private int _lostMembers;
    private TimeSpan _ringChangedAt;

    public AntiEntropyActor(
        NodeSettings settings, NodeStart start, CurrentRing ring, CurrentReachability reachability, HealingCounters counters,
        CurrentHealth health, IActorRef replicas, IActorRef ringOwner)
    {
        _health = health;
        _ringOwner = ringOwner;
        (_self, _settings, _reachability, _replicas) = (settings.Id, settings.AntiEntropy, reachability, replicas);
        (_firstSession, _counters) = ((ulong)start.Number << 32, counters);
        var timeout = _settings.Timeout * WaitInTimeouts;
        _schedule = new ExchangeSchedule(_settings.Interval, _settings.RetryAfter, timeout, _settings.Limit)
        {
            Affordable = settings.Memory.MaxExchanges,
        };
        _reaps = new ReapSchedule(_settings.ReapInterval, timeout, _settings.Limit);
        OnRing(ring.Value!);
        Receive<CurrentRing.RingChanged>(changed => OnRing(changed.Ring));
        Receive<Tick>(_ => OnTick());
        Receive<MarkDirty>(m => _schedule.MarkDirty(new ExchangePair(m.Partition, m.Primary), Now));
        Receive<ReplicaExchanges.Ended>(OnEnded);
        Receive<ReplicaExchanges.Progressed>(m => _schedule.OnProgress(m.Pair, Now));
        Receive<ReplicaExchanges.ReplicaIncomplete>(m => MarkAll(pair => pair.Partition == m.Partition));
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

    public static Props Props(
        NodeSettings settings, NodeStart start, CurrentRing ring, CurrentReachability reachability, HealingCounters counters,
        CurrentHealth health, IActorRef replicas, IActorRef ringOwner) =>
        LocalProps.Of(() => new AntiEntropyActor(settings, start, ring, reachability, counters, health, replicas, ringOwner));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ReplicaExchanges.ReplicaIncomplete));
        Context.System.EventStream.Subscribe(Self, typeof(ReplicaExchanges.Ended));
        Context.System.EventStream.Subscribe(Self, typeof(ReplicaExchanges.Progressed));
        Context.System.EventStream.Subscribe(Self, typeof(ReplicaClosing.EpochMustEnd));
        Context.System.EventStream.Subscribe(Self, typeof(MarkDirty));
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        _replicas.Tell(ReportIfIncomplete.Instance);
        // The writes that were discarded, or made after a restored copy, may have belonged to any partition.
        if (NodeDisk.Get(Context.System) is { HasDiscardedTail: true } or { IsReadmitted: true }) MarkAll(_ => true);
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickEvery);
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <summary>Updates the pairs to compare and the partitions to reap from a new ring.</summary>
    private void OnRing(Ring ring)
    {
        _ringChangedAt = Now;
        var pairs = PairsOf(ring, _self).ToList();
        var changed = pairs.Except(_journal.Pairs).Concat(_journal.Pairs.Except(pairs)).Select(one => one.Partition).ToHashSet();
        _schedule.OnPairs(pairs, Now, NextRandom);
        _journal.OnPairs(pairs);
        // An incomplete primary must compare with its new peers too, and a move from it waits for that.
        var incomplete = NodeDisk.Get(Context.System).Incomplete;
        MarkAll(pair => incomplete[pair.Partition.Value] && changed.Contains(pair.Partition)
            && ring.PreferenceList(pair.Partition, ring.Replicas).OldPrimaries.Contains(_self));
        // A partition with a single primary has no pairs, but its deleted keys must still be reaped.
        _reaps.OnPartitions(ring.PartitionsOf(_self, ring.Replicas), Now, NextRandom);
        // A replica that only waited to compare with a lost member is complete after its next exchange.
        var lost = ring.Members.Count(member => ring.IsLost(member.Id));
        if (lost > _lostMembers) _replicas.Tell(ReportIfIncomplete.Instance);
        _lostMembers = lost;
    }

    private void OnTick()
    {
        _schedule.Observe(NodeDisk.Get(Context.System).Incomplete.Contains(true), _health.Distances.LongestRoundTrip);
        Begin();
        while (_reaps.TakeDue(Now) is { } partition) _replicas.Tell(new ReplicaReaping.Start(partition, Self));
    }

    private void Begin()
    {
        while (_schedule.TakeDue(Now, _reachability.IsUnsuspected) is { } pair)
            _replicas.Tell(new ReplicaExchanges.Start(pair.Partition, pair.Peer, _firstSession + ++_sessions));
    }

    private void OnEnded(ReplicaExchanges.Ended ended)
    {
        _journal.OnEnded(ended);
        HealingCounters.OnExchange(ended.Outcome, ended.Sent, ended.Received);
        if (!ended.WasInitiator) return;
        var differed = ended.Sent + ended.Received > 0;
        _schedule.OnEnded(ended.Pair, ended.Outcome == ExchangeEnd.Complete, Now, NextRandom(), differed);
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

    /// <summary>Reports that a primary may lack writes in this partition, so that the exchange with it gets priority.</summary>
    public sealed record MarkDirty(PartitionId Partition, NodeId Primary) : ILocalMessage;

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
