using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.PartitionLogs;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Wire;
using static KvStore.Node.Repair.RepairProgress;

namespace KvStore.Node.Repair;

/// <summary>
/// /user/kv/scrub: runs a <see cref="Scrub"/> in each scrub interval, and then has each replica check its hash tree and its due
/// index. On an operator's request it does so now, waits for the healer, and verifies this node's logs. It blocks on the disk. A
/// child of the node supervisor; after a restart it resumes the scrub from its record.
/// </summary>
internal sealed class ScrubActor : ReceiveActor, IWithTimers
{
    private const int LogsAtOnce = 4;

    /// <summary>A log that is still taking a copy is verified again.</summary>
    private const int AttemptsForLog = 3;

    private static readonly TimeSpan FirstCheck = TimeSpan.FromMinutes(1), CheckEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250), VoteTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan VerifyTimeout = TimeSpan.FromMinutes(1), HealingTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A replica that fails during its check does not reply. A check that takes longer continues by itself.</summary>
    private static readonly TimeSpan ReplicaTimeout = TimeSpan.FromMinutes(10);

    private readonly RepairContext _context;
    private readonly RepairControl _control;
    private readonly Queue<(PartitionId Partition, int Attempts)> _logs = new();
    private readonly Dictionary<PartitionId, (int Attempts, TimeSpan Deadline)> _verifying = [];
    private RepairProgress _progress = Idle;

    /// <summary>The replicas that are not checked yet; null while the scrub reads the files.</summary>
    private Queue<PartitionId>? _replicas;
    private PartitionId? _checking;
    private Scrub? _scrub;
    private StartRepair? _request;
    private TimeSpan _healingSince;

    public ScrubActor(RepairContext context, RepairControl control)
    {
        _context = context;
        _control = control;
        Receive<Tick>(_ => Continue());
        Receive<StartRepair>(request =>
        {
            Begin(new ScrubRecord(WallClock, NextTable: 0), request);
            control.OnStarted();
        });
        Receive<ReplicaScrub.Checked>(reply => OnChecked(reply.Partition));
        Receive<HealerActor.HealNow>(_ => Continue());
        Receive<LogVerified>(verified =>
        {
            OnVerified(verified.Partition, verified.IsSound);
            if (verified.IsSound && _progress.Current == Step.Verifying) VerifyMore();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private static long WallClock => Context.System.Scheduler.Now.ToUnixTimeMilliseconds();

    private NodeDisk Disk => _context.Disk;

    private IEnumerable<PartitionId> Partitions => _context.Ring.PartitionsOf(_context.Self, _context.Ring.Replicas);

    public static Props Props(RepairContext context, RepairControl control) =>
        LocalProps.Of(() => new ScrubActor(context, control)).WithDispatcher(StorageSettings.ScanDispatcher);

    protected override void PreStart() => ContinueAfter(FirstCheck);

    private void ContinueAfter(TimeSpan delay)
    {
        _control.Progress = _progress;
        if (delay > TimeSpan.Zero) Timers.StartSingleTimer(Tick.Instance, Tick.Instance, delay);
        else Self.Tell(Tick.Instance);
    }

    private void Continue()
    {
        switch (_progress.Current)
        {
            case Step.Scrubbing when _replicas is null: ScrubMore(_scrub!); break;
            case Step.Scrubbing: CheckNextReplica(_replicas); break;
            case Step.Healing: AwaitHealing(); break;
            case Step.Verifying: VerifyMore(); break;
            default: BeginIfDue(); break;
        }
    }

    private void BeginIfDue()
    {
        var interval = Disk.Settings.ScrubInterval;
        if (interval == TimeSpan.Zero) return;
        Disk.TryReadRecord(DataKeys.Scrub, mayWait: true, out var bytes);
        var fresh = new ScrubRecord(WallClock, NextTable: 0);
        // A clock that was ahead must not postpone the scrub.
        var last = ScrubRecord.Read(bytes) is { } stored && stored.BeganAt <= fresh.BeganAt ? stored : fresh;
        if (last == fresh) Scrub.Save(Disk.Store, fresh);
        var left = interval - TimeSpan.FromMilliseconds(fresh.BeganAt - last.BeganAt);
        if (last.NextTable > 0) Begin(last, request: null);
        else if (left <= TimeSpan.Zero) Begin(fresh, request: null);
        else ContinueAfter(left < CheckEvery ? left : CheckEvery);
    }

    private void Begin(ScrubRecord from, StartRepair? request)
    {
        _logs.Clear();
        _verifying.Clear();
        _replicas = null;
        _checking = null;
        _scrub = new Scrub(Disk, from, isRequested: request is not null);
        _request = request;
        _progress = new RepairProgress(Step.Scrubbing) { RemainingBytes = _scrub.RemainingBytes };
        ContinueAfter(TimeSpan.Zero);
    }

    private void ScrubMore(Scrub scrub)
    {
        var delay = scrub.Step();
        _progress = _progress with { ScrubbedBytes = scrub.ReadBytes, RemainingBytes = scrub.RemainingBytes };
        if (delay is null) _replicas = new Queue<PartitionId>(Partitions);
        ContinueAfter(delay ?? TimeSpan.Zero);
    }

    private void OnChecked(PartitionId partition)
    {
        if (partition != _checking) return;
        _checking = null;
        Timers.Cancel(Tick.Instance);

        // A scheduled scrub spreads these reads like those of the files.
        var bytes = _progress.ScrubbedBytes / Math.Max(1, Partitions.Count());
        ContinueAfter(_request is null ? _scrub!.ScheduledTimeFor(bytes) : TimeSpan.Zero);
    }

    private void CheckNextReplica(Queue<PartitionId> replicas)
    {
        _checking = replicas.TryDequeue(out var next) ? next : null;
        if (_checking is { } partition)
        {
            _context.Replicas.Tell(new ReplicaScrub.Check(partition));
            ContinueAfter(ReplicaTimeout);
        }
        else if (_request is null) End();
        else
        {
            _progress = _progress with { Current = Step.Healing };
            _healingSince = Now;
            Disk.Damage.Healer.Tell(new HealerActor.HealNow(_request.AcceptsRisk));
            ContinueAfter(VerifyTimeout);
        }
    }

    private void AwaitHealing()
    {
        var damage = Disk.Damage;
        foreach (var log in Disk.LogHealth.Problems.Where(_ => _request!.AcceptsRisk))
            _context.Logs.Tell(new VerifyLog(log.Partition) { AcceptsRisk = true });
        // A log that is not taking a copy may be waiting for an operator.
        var logs = Disk.LogHealth.Problems.Where(log => log.Health == LogHealth.Copying || Now - _healingSince < VoteTimeout);
        var isHealing = damage.Found.Obstacle is null && (damage.Blocks > 0
            || Partitions.Where(damage.Affects).Concat(logs.Select(static log => log.Partition)).Any(AreAllReachable));
        if (isHealing && Now - _healingSince < HealingTimeout)
        {
            ContinueAfter(PollEvery);
            return;
        }
        foreach (var partition in Partitions.Where(partition => _context.MayHave(new LogKeys(partition).State)))
            _logs.Enqueue((partition, 0));
        _progress = _progress with { Current = Step.Verifying };
        VerifyMore();
    }

    private void VerifyMore()
    {
        foreach (var (partition, _) in _verifying.Where(log => Now >= log.Value.Deadline).ToList())
            OnVerified(partition, isSound: false);
        while (_verifying.Count < LogsAtOnce && _logs.TryDequeue(out var next))
        {
            _verifying.Add(next.Partition, (next.Attempts + 1, Now + VerifyTimeout));
            if (AreAllReachable(next.Partition))
                _context.Logs.Tell(new VerifyLog(next.Partition) { AcceptsRisk = _request!.AcceptsRisk });
            else OnVerified(next.Partition, isSound: false);
        }
        _progress = _progress with { RemainingLogs = _logs.Count + _verifying.Count };
        if (_progress.RemainingLogs > 0) ContinueAfter(PollEvery);
        else End();
    }

    private void OnVerified(PartitionId partition, bool isSound)
    {
        if (!_verifying.Remove(partition, out var log)) return;
        if (isSound) _progress = _progress with { SoundLogs = _progress.SoundLogs + 1 };
        else if (log.Attempts < AttemptsForLog) _logs.Enqueue((partition, log.Attempts));
        else _progress = _progress with { UnverifiedLogs = _progress.UnverifiedLogs + 1 };
    }

    private bool AreAllReachable(PartitionId partition) => _context.PeersOf(partition).All(_context.Node.IsReachable);

    private void End()
    {
        _progress = _progress with { Current = Step.Idle };
        _scrub = null;
        ContinueAfter(FirstCheck);
    }

    /// <param name="AcceptsRisk">Whether to drop the damage that the scrub finds even if no other copy is reachable.</param>
    public sealed record StartRepair(bool AcceptsRisk) : ILocalMessage;

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
