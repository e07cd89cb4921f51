using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Membership;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// /user/kv/leftovers: deletes the keys of partitions of which this node is not a primary, each partition as one range. If the
/// node became a primary of the partition later, such a copy could resurrect a key whose tombstone has been reaped. The actor
/// looks for them shortly after the ring stops changing, and periodically. A child of the node supervisor; it keeps no state
/// across restarts.
/// <para>Invariant: a partition's keys are deleted only after a <see cref="VacateActor"/> has found that they are not
/// needed.</para>
/// </summary>
internal sealed class CleanupActor : ReceiveActor, IWithTimers
{
    private const int MaxAtOnce = 16;
    private static readonly TimeSpan AfterChange = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WhileKeysRemain = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ScanInterval = TimeSpan.FromMinutes(10);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HandoffContext _context;
    private readonly Queue<PartitionId> _waiting = [];
    private readonly HashSet<PartitionId> _vacating = [];

    public CleanupActor(HandoffContext context)
    {
        _context = context;
        Receive<CurrentRing.RingChanged>(_ => ScheduleScan(AfterChange));
        Receive<Scan>(_ => OnScan());
        Receive<VacateActor.Ended>(OnVacated);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HandoffContext context) =>
        LocalProps.Of(() => new CleanupActor(context)).WithDispatcher(StorageSettings.ScanDispatcher);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        ScheduleScan(AfterChange);
    }

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void ScheduleScan(TimeSpan time) => Timers.StartSingleTimer(Scan.Instance, Scan.Instance, time);

    private void OnScan()
    {
        var ring = _context.Ring.Value!;
        _waiting.Clear();

        foreach (var partition in ring.Partitions.Where(one => IsNoLongerOwned(ring, one) && HasKeys(one)))
            _waiting.Enqueue(partition);
        ScheduleScan(_waiting.Count > 0 ? WhileKeysRemain : ScanInterval);
        VacateMore();
    }

    private void VacateMore()
    {
        while (_vacating.Count < MaxAtOnce && _waiting.Count > 0)
        {
            var partition = _waiting.Dequeue();
            var isNew = _vacating.Add(partition);
            if (isNew) Context.ActorOf(VacateActor.Props(_context, partition, isForImage: false));
        }
    }

    private void OnVacated(VacateActor.Ended ended)
    {
        _vacating.Remove(ended.Partition);
        if (ended.Vacancy is { } vacancy) _context.Replicas.Tell(new HandoffMessages.DropKeys(ended.Partition, vacancy));
        VacateMore();
    }

    private bool IsNoLongerOwned(Ring ring, PartitionId partition) =>
        (ring.PhaseOf(partition) is MovePhase.None or MovePhase.Done)
        && !ring.PreferenceList(partition, ring.Replicas).IsPrimary(_context.Self);

    /// <summary>Whether the partition has a key, an index entry or an image. A fallback's counts do not matter.</summary>
    private bool HasKeys(PartitionId partition)
    {
        try
        {
            byte[][] prefixes =
                [DataKeys.Image(partition), DataKeys.States(partition), DataKeys.DueIndex(partition), DataKeys.Names(partition)];
            return prefixes.Any(HasRecord);
        }
        catch (StorageException e)
        {
            _log.Warning("Old data in partition {0} cannot be read, and stays until it is healed: {1}", partition, e.Message);
            return false;
        }
    }

    private bool HasRecord(byte[] prefix)
    {
        using var records = _context.Disk.Store.NewIterator(new IterateOptions { Prefix = prefix, FillCache = false });
        records.SeekToFirst();
        return records.Valid;
    }

    private sealed class Scan : ILocalMessage
    {
        public static readonly Scan Instance = new();
    }
}
