using Akka.Actor;
using Akka.Event;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;
using KvStore.Node.Hints;
using KvStore.Node.Membership;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// /user/kv/leftovers: deletes the copies in partitions of which this node is not a primary, unless a hint refers to them. If the
/// node became a primary of the partition later, such a copy could resurrect a key whose tombstone has been reaped. The actor
/// scans shortly after the ring stops changing, and periodically. A child of the node supervisor; it keeps no state across
/// restarts.
/// <para>Invariants: (1) when a copy is deleted, it still has the state that the scan saw, the replica is not a primary, and no
/// hint refers to it; (2) at most <see cref="MaxAtOnce"/> keys are offered at once, at the node's
/// <see cref="BackgroundPace"/>, and none while the disk is behind.</para>
/// </summary>
internal sealed class CleanupActor : ReceiveActor, IWithTimers
{
    private const int MaxAtOnce = 128;
    private static readonly TimeSpan WhileBehind = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AfterChange = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ScanInterval = TimeSpan.FromMinutes(10);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HandoffContext _context;
    private readonly IActorRef _hints;
    private int _partition;
    private BucketKey? _after;

    /// <param name="context">This node's handoff context.</param>
    /// <param name="hints">The hint actor. Every drop goes through it, because a hint may refer to the copy.</param>
    public CleanupActor(HandoffContext context, IActorRef hints)
    {
        (_context, _hints) = (context, hints);
        Receive<CurrentRing.RingChanged>(_ => ScheduleScan(AfterChange));
        Receive<StartScan>(_ =>
        {
            (_partition, _after) = (0, null);
            ScanMore();
        });
        Receive<Step>(_ => ScanMore());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HandoffContext context, IActorRef hints) =>
        LocalProps.Of(() => new CleanupActor(context, hints)).WithDispatcher(StorageSettings.ScanDispatcher);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        ScheduleScan(AfterChange);
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void ScheduleScan(TimeSpan time)
    {
        Timers.Cancel(Step.Instance);
        Timers.StartSingleTimer(StartScan.Instance, StartScan.Instance, time);
    }

    private void ScanMore()
    {
        var ring = _context.Ring.Value!;
        var isBehind = _context.Disk.IsBehind;
        var budget = isBehind ? 0 : MaxAtOnce;
        while (budget > 0 && _partition < ring.PartitionCount)
        {
            var partition = new PartitionId(_partition);
            if (IsNoLongerOwned(ring, partition)) budget -= Offer(partition, budget);
            if (budget > 0) (_partition, _after) = (_partition + 1, null);
        }
        if (_partition == ring.PartitionCount) ScheduleScan(ScanInterval);
        else
            Timers.StartSingleTimer(
                Step.Instance, Step.Instance,
                isBehind ? WhileBehind : _context.Disk.Pace.Take(PacedWork.Cleanup, MaxAtOnce));
    }

    private bool IsNoLongerOwned(Ring ring, PartitionId partition) =>
        (ring.PhaseOf(partition) is MovePhase.None or MovePhase.Done)
        && !ring.PreferenceList(partition, ring.Replicas).IsPrimary(_context.Self);

    /// <summary>Offers the next keys of a partition for deletion, and returns their number.</summary>
    private int Offer(PartitionId partition, int budget)
    {
        var offered = 0;
        try
        {
            using var states = _context.Disk.Store.NewIterator(
                new IterateOptions { Prefix = DataKeys.States(partition), FillCache = false });
            if (_after is { } after) states.Seek([.. DataKeys.State(partition, after), 0]);
            else states.SeekToFirst();
            var hasNoCopies = _after is null && !states.Valid;
            if (hasNoCopies) OfferDueEntries(partition);
            for (; states.Valid && offered < budget; states.Next())
            {
                if (!DataKeys.TryReadState(states.Key, out _, out var name)
                    || !SiblingSetCodec.TryRead(states.Value.ToArray(), out var set))
                    continue;
                _hints.Tell(new HintActor.CopyRetired(new ReplicaMessages.DropCopy(partition, name, set.Hash)));
                (_after, offered) = (name, offered + 1);
            }
        }
        catch (StorageException e)
        {
            _log.Warning("Old data in partition {0} cannot be read, and stays there: {1}", partition, e.Message);
        }
        return offered;
    }

    /// <summary>
    /// A write that replaces an unreadable copy cannot delete that copy's entry in the due index, and only primaries run the reap
    /// passes that correct it. Such entries are rare, so those beyond the limit wait for the next scan.
    /// </summary>
    private void OfferDueEntries(PartitionId partition)
    {
        var entries = new List<DueKey>();
        using var index = _context.Disk.Store.NewIterator(
            new IterateOptions { Prefix = DataKeys.DueIndex(partition), FillCache = false });
        for (index.SeekToFirst(); index.Valid && entries.Count < MaxAtOnce; index.Next())
        {
            if (DataKeys.TryReadDue(index.Key, out var entry)) entries.Add(entry);
        }
        if (entries.Count > 0) _context.Replicas.Tell(new ReplicaReaping.RemoveOrphans(partition, entries), ActorRefs.Nobody);
    }

    private sealed class StartScan : ILocalMessage
    {
        public static readonly StartScan Instance = new();
    }

    private sealed class Step : ILocalMessage
    {
        public static readonly Step Instance = new();
    }
}
