using KvStore.Core.Calls;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Rows;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>
/// A node of a <see cref="LogWorld"/>. It drives its log as the actor does, on a disk that loses what is not synced.
/// </summary>
internal sealed class LogNode(LogWorld world, NodeId id)
{
    private static readonly TimeSpan LongestPass = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The versions of the disk that a crash may leave, oldest first. The last has all stores that were issued.
    /// </summary>
    private readonly List<MemoryLog> _versions = [MemoryLog.Empty];
    private readonly Queue<(NodeId From, RingEpoch Epoch, LogMessage Message)> _held = new();
    private BallotSource _ballots = new(id, 1);
    private uint _start = 1;
    private int _session;
    private TimeSpan _diskFreeAt;
    private TimeSpan? _tickAt;

    public NodeId Id => id;

    public bool IsUp { get; private set; } = true;

    public Ring Ring { get; private set; } = world.Ring;

    public PartitionLog? Log { get; private set; }

    /// <summary>What a read sees: the stores that have completed.</summary>
    public MemoryLog Disk { get; private set; } = MemoryLog.Empty;

    public TimeSpan MaxDiskDelay { get; set; } = TimeSpan.FromMilliseconds(5);

    public TimeSpan DetachedReadTime { get; set; }

    public bool IsDiskFull { get; set; }

    /// <summary>Whether the other nodes consider this one slow.</summary>
    public bool IsSlow { get; set; }

    public int Copies { get; private set; }

    public NodeImages Images => field ??= new NodeImages(world, this);

    /// <summary>The number of calls that other nodes have relayed to this one.</summary>
    public int RelayedCalls { get; private set; }

    /// <summary>The disks that it has kept before giving up an outvoted log.</summary>
    public List<MemoryLog> Checkpoints { get; } = [];

    public bool CanKeepCheckpoints { get; set; } = true;

    /// <summary>The results of verifications and of reported damage.</summary>
    public List<LogEffect> Reports { get; } = [];

    public LogView View => new(
        Ring, world.Partition, new ReplicaTime(world.Now, LogWorld.Epoch + (long)world.Now.TotalMilliseconds),
        (ulong)world.Random.NextInt64(), other => world.Reaches(id, other))
    {
        RowBytes = world.RowBytes,
        IsDiskFull = IsDiskFull,
        IsSlow = other => world[other].IsSlow,
        IsFull = world.Nodes.Any(node => node.IsDiskFull) ? other => world[other].IsDiskFull : null,
    };

    /// <param name="keepsAll">Whether only the process fails, so that no write is lost.</param>
    public void Crash(bool keepsAll = false)
    {
        IsUp = false;
        Log = null;
        _tickAt = null;
        _session++;
        _held.Clear();
        Reset(_versions[keepsAll ? _versions.Count - 1 : world.Random.Next(_versions.Count)]);
    }

    public void Start()
    {
        if (IsUp) return;
        IsUp = true;
        _ballots = new BallotSource(id, ++_start);
        if (Disk.State is { IsComplete: true } complete) world.OnApplied(complete, Disk);
        if (Disk.State is { } state) Open(state, state.Accepted.IsNone ? null : Disk.ReadBatch(state.Applied.Slot + 1));
        Do((log, view) => log.OnTick(view));
    }

    /// <summary>Restarts with an unreadable state, or only an unreadable open batch.</summary>
    public void LoseVote(bool keepsState = false)
    {
        Crash();
        Reset(Disk.With(VoteRecovery.Abstention(keepsState ? Disk.State : null, Ring)));
        Start();
    }

    /// <summary>Restarts from an earlier version of the disk.</summary>
    public void Revert(MemoryLog snapshot)
    {
        Crash();
        Reset(snapshot);
        Start();
    }

    /// <summary>Changes the disk behind the log's back. No store may be in flight.</summary>
    public void Reset(MemoryLog disk)
    {
        _versions.Clear();
        _versions.Add(Disk = disk);
    }

    public void Learn(Ring ring)
    {
        if (!IsUp || ring.Epoch <= Ring.Epoch) return;
        Ring = ring;
        Do((log, view) => log.OnTick(view));
        for (var count = _held.Count; count > 0; count--)
        {
            var (from, epoch, message) = _held.Dequeue();
            Receive(from, epoch, message);
        }
    }

    public void Receive(NodeId from, RingEpoch epoch, LogMessage message)
    {
        if (IsUp && epoch > Ring.Epoch) _held.Enqueue((from, epoch, message));
        else Do((log, view) => log.OnMessage(from, message, view));
    }

    public void Call(IRowFunction function, CallIdentity identity, Action<LogResult> reply, CallOrigin origin = CallOrigin.Client)
    {
        if (origin == CallOrigin.Member) RelayedCalls++;
        var call = new LogCall(function, world.Now + LogWorld.Budget) { Identity = identity, Origin = origin, Tag = reply };
        if (!Do((log, view) => log.OnCall(call, view)) && IsUp) reply(call.Failure(CommandFailure.StaleRing));
    }

    /// <summary>Passes an event to the log. Returns false if the node is down or no member.</summary>
    public bool Do(Action<PartitionLog, LogView> onEvent)
    {
        if (!IsUp) return false;
        var view = View;
        if (Log?.IsObsolete(view) == true)
        {
            Log.Close(CommandFailure.StaleRing, erase: true);
            Perform(Log);
            Log = null;
        }
        if (Log is null && view.List.IsPrimary(id)) Open(new LogState(Ring.LogsSince), open: null);
        if (Log is not { } log) return false;
        onEvent(log, view);
        if (world.SharesSteps && world.Random.Next(2) == 0) Later(world.Delay(LongestPass), log, static (_, _) => { });
        else log.Advance(view);
        Perform(log);
        if (log.NextTick is not { } next || _tickAt <= next) return true;
        _tickAt = next;
        Later(Times.Longest(next - world.Now, TimeSpan.FromMilliseconds(1)), log, (current, now) =>
        {
            if (_tickAt == next) _tickAt = null;
            current.OnTick(now);
        });
        return true;
    }

    /// <summary>Returns the disk with all stores so far, or null if the log gives this member no image.</summary>
    public MemoryLog? ExportTo(NodeId member) => IsUp && Log?.MayExportTo(member, View) == true ? _versions[^1] : null;

    /// <summary>Replaces the rows after all stores so far. A crash may undo it until it has ended.</summary>
    public void ReplaceRows(MemoryLog image, PartitionLog log, Action<PartitionLog, LogView> onDone) =>
        Write(_versions[^1] with { Rows = image.Rows, Damaged = null }, isSynced: true, log, onDone);

    private void Open(LogState state, LogBatch? open)
    {
        Log = new PartitionLog(state, open, _ballots, new FetchBudget(1), world.Options);
        _tickAt = null;
    }

    private void Perform(PartitionLog log)
    {
        LogEffect[] effects = [.. log.Effects];
        log.Effects.Clear();
        foreach (var effect in effects) Perform(log, effect);
    }

    private void Perform(PartitionLog log, LogEffect effect)
    {
        var snapshot = _versions[^1];
        switch (effect)
        {
            case LogEffect.Send send:
                world.Send(this, send.To, send.Message);
                break;
            case LogEffect.Store store:
                Store(log, store);
                break;
            case LogEffect.Evaluate { Evaluation: var evaluation }:
                Read(log, evaluation, (current, view) =>
                {
                    evaluation.Run(Disk);
                    current.OnEvaluated(evaluation, view);
                });
                break;
            case LogEffect.Read { Detached: var read }:
                read.Run(Disk);
                Later(DetachedReadTime, log, (current, _) => current.OnRead(read, isDone: true));
                break;
            case LogEffect.Serve serve:
                Read(log, null, (_, _) => world.Send(this, serve.To, LogSource.Serve(snapshot, serve, world.Options)));
                break;
            case LogEffect.FetchImage or LogEffect.InstallImage or LogEffect.DropImage:
                Images.Perform(log, effect);
                break;
            case LogEffect.ComputeChecksum { Slot: var slot }:
                Read(log, null, (current, view) => current.OnChecksum(slot, ChecksumOf(snapshot), view));
                break;
            case LogEffect.Reply reply:
                world.Transmit(() => ((Action<LogResult>)reply.Call.Tag!)(reply.Result));
                break;
            case LogEffect.Relay { Call: var call } relay:
                world.Transmit(
                    () => world[relay.To].Call(call.Function, call.Identity, (Action<LogResult>)call.Tag!, CallOrigin.Member));
                break;
            case LogEffect.Deliver { Delivery: var delivery }:
                var applied = world.Destination.Receive(delivery);
                Later(world.Delay(TimeSpan.FromMilliseconds(30)), log,
                    (current, view) => current.OnDelivered(applied ?? delivery, applied is not null, view));
                break;
            case LogEffect.RefreshRing:
                world.Transmit(() => Learn(world.Ring));
                break;
            default:
                Repair(log, effect, snapshot);
                break;
        }
    }

    private void Repair(PartitionLog log, LogEffect effect, MemoryLog snapshot)
    {
        switch (effect)
        {
            case LogEffect.EndEpoch end when world.EndsEpochs:
                world.Transmit(() => world.Publish(world.Ring.Epoch != end.Epoch ? world.Ring
                    : end.Rewinds ? LogRewinds.ResumeAll(world.Ring)
                    : world.Ring.Next()));
                break;
            case LogEffect.KeepCheckpoint when CanKeepCheckpoints:
                world.After(MaxDiskDelay, () =>
                {
                    if (Log != log || !log.IsOutvoted) return;
                    Checkpoints.Add(snapshot);
                    LoseVote();
                });
                break;
            case LogEffect.Verified or LogEffect.DamageContained:
                Reports.Add(effect);
                break;
            case LogEffect.HistoriesDiffer:
                world.Differences.Add((id, false));
                break;
            case LogEffect.ChecksumsDiffer difference:
                world.Differences.Add((id, difference.IsOutvoted));
                break;
        }
    }

    private static ulong ChecksumOf(MemoryLog disk)
    {
        var checksum = RowChecksum.Start;
        while (checksum.Next is not null) checksum = checksum.Continue(disk, maxBytes: 300);
        return checksum.Hash;
    }

    private void Store(PartitionLog log, LogEffect.Store store)
    {
        var version = _versions[^1].With(store);
        if (version.State is { IsComplete: true } state) world.OnApplied(state, version);
        if (store.Changes.OfType<LogChange.WriteRows>().Any(rows => rows.Writes is [{ Key: [] }, _, ..])) Copies++;
        Write(version, store.Synced, log, static (current, view) => current.OnStored(view));
    }

    private void Write(MemoryLog version, bool isSynced, PartitionLog log, Action<PartitionLog, LogView> onDone)
    {
        var session = _session;
        _versions.Add(version);
        _diskFreeAt = Times.Longest(_diskFreeAt, world.Now + world.Delay(MaxDiskDelay));
        world.After(_diskFreeAt - world.Now, () =>
        {
            if (session != _session) return;
            Disk = version;
            if (isSynced) _versions.RemoveRange(0, _versions.FindIndex(other => ReferenceEquals(other, version)));
            if (Log == log) Do(onDone);
        });
    }

    private void Read(PartitionLog log, BatchEvaluation? evaluation, Action<PartitionLog, LogView> read) =>
        Later(world.Random.Next(4) == 0 ? world.Delay(MaxDiskDelay) : TimeSpan.Zero, log, (current, view) =>
        {
            try
            {
                read(current, view);
            }
            catch (RowsUnavailableException failure)
            {
                current.OnUnreadable(evaluation, failure.Problem, view);
            }
        });

    private void Later(TimeSpan delay, PartitionLog log, Action<PartitionLog, LogView> onEvent) => world.After(delay, () =>
    {
        if (Log == log) Do(onEvent);
    });
}
