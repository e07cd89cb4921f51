using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Strong;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Disk;
using KvStore.Node.Membership;
using KvStore.Node.PartitionLogs;
using KvStore.Node.RingOwner;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Migration;

/// <summary>
/// /user/kv/migration: completes the migration of strong keys from registers to the partition logs. On the reachable member with
/// the lowest id, it has a few partitions at a time import their registers, and then asks the ring to record the end. On every
/// node it deletes the registers afterwards. It keeps no state: the cursors are in the logs. A child of the node supervisor.
/// </summary>
internal sealed class MigrationActor : ReceiveActor, IWithTimers
{
    private const int MaxPartitions = 4;

    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan WarnAfter = TimeSpan.FromMinutes(1);

    /// <summary>A backup that began before the end may still need this node's registers.</summary>
    private static readonly TimeSpan DeleteAfter = TimeSpan.FromMinutes(10);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LogContext _context;
    private readonly HashSet<PartitionId> _done = [];
    private readonly Dictionary<PartitionId, TimeSpan> _busyUntil = [];
    private int _next;
    private TimeSpan? _failingSince;
    private bool _isDeletionScheduled;

    public MigrationActor(LogContext context)
    {
        _context = context;
        Receive<CurrentRing.RingChanged>(_ => OnRing());
        Receive<Check>(_ => Continue());
        Receive<Tagged>(OnReply);
        Receive<Delete>(_ => context.Storage.Tell(new FindRegisters(Self, Ring.PartitionCount)));
        Receive<Found>(found => found.Deletes.ForEach(delete => context.Storage.Tell(new StorageProtocol.WriteRecord(delete))));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private Ring Ring => _context.Requests.Ring;

    public static Props Props(LogContext context) => LocalProps.Of(() => new MigrationActor(context));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        OnRing();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void OnRing()
    {
        var ring = Ring;
        if (ring.IsMigrating && !Timers.IsTimerActive(nameof(Check)))
        {
            _log.Info("Strong keys are being migrated to the partition logs. Ring changes wait");
            Timers.StartPeriodicTimer(nameof(Check), new Check(), CheckEvery);
        }
        if (ring.IsMigrating || ring.Level < ClusterVersion.V4 || _isDeletionScheduled) return;
        if (Timers.IsTimerActive(nameof(Check))) _log.Info("All strong keys have been migrated");
        Timers.Cancel(nameof(Check));
        Timers.StartSingleTimer(nameof(Delete), new Delete(), DeleteAfter);
        _isDeletionScheduled = true;
    }

    /// <summary>A partition that fails keeps its place until the next check, so that failures are not repeated at once.</summary>
    private void OnReply(Tagged reply)
    {
        var partition = new PartitionId((int)reply.Tag);
        if (PartitionRequests.ReplyIn(reply.Answer) is null) OnFailed(partition);
        else
        {
            _done.Add(partition);
            _busyUntil.Remove(partition);
            _failingSince = null;
            Continue();
        }
    }

    private void OnFailed(PartitionId partition)
    {
        _busyUntil[partition] = Now + CheckEvery / 2;
        if (Now - (_failingSince ??= Now) < WarnAfter) return;
        _failingSince = Now;
        _log.Warning(
            "No partition has completed the migration of strong keys for a minute. {Count} remain, such as {Partition}. Check "
            + "that a majority of its primaries is up, has free disk space and reports no damaged files",
            Ring.PartitionCount - _done.Count, partition);
    }

    private void Continue()
    {
        var (ring, requests) = (Ring, _context.Requests);
        var first = ring.Members.First(member => member.Id == requests.Self || requests.Reachability.IsUnsuspected(member.Id));
        if (!ring.IsMigrating || first.Id != requests.Self) return;
        if (_done.Count == ring.PartitionCount || !ring.Buckets.HasStrong)
        {
            requests.RingOwner.Tell(RingCommands.EndMigration.Instance);
            return;
        }
        foreach (var (partition, until) in _busyUntil)
        {
            if (Now >= until) _busyUntil.Remove(partition);
        }
        for (var tried = 0; tried < ring.PartitionCount && _busyUntil.Count < MaxPartitions; tried++)
        {
            var partition = new PartitionId(_next);
            _next = (_next + 1) % ring.PartitionCount;
            if (!_done.Contains(partition) && _busyUntil.TryAdd(partition, Now + 2 * requests.Timeouts.Request))
                _context.Coordinator()?.Tell(
                    PartitionRequests.To(partition, new FinishImport(), requests), new TaggedRef(Self, partition.Value));
        }
    }

    private sealed class Check : ILocalMessage;

    private sealed class Delete : ILocalMessage;

    private sealed record Found(List<StorageProtocol.DataWrite> Deletes) : ILocalMessage;

    /// <summary>Finds the deletes for the partitions that have registers, or whose registers cannot be read.</summary>
    private sealed class FindRegisters(IActorRef replyTo, int partitionCount) : DiskJob(replyTo, default)
    {
        protected override (object, long) Run(LsmStore store) =>
            (new Found([.. Enumerable.Range(0, partitionCount).SelectMany(p => DeletesOf(store, new PartitionId(p)))]), 0);

        private static StorageProtocol.DataWrite[] DeletesOf(LsmStore store, PartitionId partition)
        {
            var (begin, end) = DataKeys.RegistersOf(partition);
            StorageProtocol.DataWrite[] deletes =
                [new(begin, Value: null, end), new(DataKeys.Floor(partition), Value: null),
                    new(DataKeys.RegisterCounts(partition), Value: null)];
            try
            {
                using var registers = store.NewIterator(new IterateOptions { Prefix = begin, FillCache = false });
                registers.SeekToFirst();
                return registers.Valid ? deletes : [];
            }
            catch (StorageException)
            {
                return deletes;
            }
        }
    }
}
