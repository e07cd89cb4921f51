using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Actors;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;
using KvStore.Node.Health;
using KvStore.Node.Membership;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// /user/kv/logs/shard-N: hosts the logs of some partitions. A pass gives the messages of a batch to their logs, advances each of
/// these logs once, and sends one message to each recipient. It opens the logs that are on disk, and any other when its first
/// message arrives. A child of <see cref="LogsActor"/>.
/// <para>Invariants: (1) a log that fails restarts from its state on disk, and the others continue; (2) the shard runs no script
/// and never waits for the disk; (3) its timer is due no later than the next tick of any log.</para>
/// </summary>
internal sealed class LogShardActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan ShortestSleep = TimeSpan.FromMilliseconds(1);

    private readonly LogShard _shard;
    private readonly StorageOutbox _storage;
    private readonly List<PartitionId> _partitions;
    private readonly LogDriver?[] _logs;
    private readonly IActorRef?[] _evaluators;
    private readonly List<LogDriver> _inPass = [];
    private ClockReading _time;
    private RingEpoch _epoch;
    private TimeSpan _wakesAt = TimeSpan.MaxValue;
    private TimeSpan _nextTick = TimeSpan.MaxValue;

    public LogShardActor(LogContext context, int number)
    {
        var ring = context.Requests.Ring;
        _storage = new StorageOutbox(context.Storage, context.Disk);
        _shard = new LogShard(context with { Storage = _storage }, Context.System.Scheduler, Context.GetLogger(), EvaluatorOf)
        {
            Events = Context.System.EventStream,
        };
        _partitions = [.. ring.Partitions.Where(partition => partition.Value % context.Shards == number)];
        (_logs, _evaluators) = (new LogDriver?[ring.PartitionCount], new IActorRef?[ring.PartitionCount]);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(LogContext context, int number) => LocalProps.Of(() => new LogShardActor(context, number));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        Context.System.EventStream.Subscribe(Self, typeof(AvailabilityChanged));
        Context.System.EventStream.Subscribe(Self, typeof(StorageProtocol.StorageRestarted));
        FindStored();
        OpenAfterRewind();
        _storage.Flush();
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        foreach (var log in _logs) log?.Stop();
    }

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Log);
        _time = _shard.Context.Requests.Clock.Read();
        try
        {
            if (message is MessageBatch batch)
            {
                foreach (var entry in batch.Entries) Handle(entry.Message, entry.Sender);
            }
            else Handle(message, Sender);
            foreach (var log in _inPass) EndPass(log);
            _inPass.Clear();
        }
        finally
        {
            _storage.Flush();
            _shard.Messages.Flush();
        }
        if (_nextTick >= _wakesAt) return;
        _wakesAt = _nextTick;
        Timers.StartSingleTimer(Wake.Instance, Wake.Instance, Times.Longest(_wakesAt - _time.Elapsed, ShortestSleep));
    }

    private static bool IsRecoverable(Exception failure) => KvSupervision.OfParts.Decider.Decide(failure) == Directive.Restart;

    private void Handle(object message, IActorRef? sender)
    {
        if (sender is PartitionAddress address)
        {
            var origin = PartitionAddress.Unwrap(ref message);
            if (message is CommitGroup.AllCommitted committed) OnCommitted(committed.Members);
            else if (message is CommitGroup.Insert insert) insert.Run();
            else Deliver(LogOf(address.Partition), message, origin);
            return;
        }
        switch (message)
        {
            case Wake: OnWake(); break;
            case FindLogs.Found found: found.Partitions.ForEach(partition => LogOf(partition)); break;
            case CurrentRing.RingChanged changed: OnRing(changed); break;
            case AvailabilityChanged:
                DeliverToAll(message);
                OpenAfterRewind();
                break;
            case StorageProtocol.StorageRestarted:
                DeliverToAll(message);
                FindStored();
                break;
            default: Unhandled(message); break;
        }
    }

    private void OnRing(CurrentRing.RingChanged changed)
    {
        foreach (var log in _logs)
        {
            if (log is not null && (changed.Ring.EpochOf(log.Partition) > _epoch || log.AwaitsRing))
                Deliver(log, changed, ActorRefs.Nobody);
        }

        _epoch = changed.Ring.Epoch;
        OpenAfterRewind();
    }

    private void OnCommitted(CommitGroup.Member[] commits)
    {
        foreach (var commit in commits)
        {
            var log = LogOf(((PartitionAddress)commit.Writer).Partition);
            Deliver(log, new StorageProtocol.Committed(commit.WriterId, commit.Tag), ActorRefs.Nobody);
        }
    }

    private void OnWake()
    {
        _wakesAt = _nextTick = TimeSpan.MaxValue;
        foreach (var log in _logs)
        {
            if (log?.NextTick is not { } due) continue;
            if (due <= _time.Elapsed) Deliver(log, LogDriver.Tick.Instance, ActorRefs.Nobody);
            else if (due < _nextTick) _nextTick = due;
        }
    }

    private void DeliverToAll(object message)
    {
        foreach (var log in _logs)
        {
            if (log is not null) Deliver(log, message, ActorRefs.Nobody);
        }
    }

    private void Deliver(LogDriver log, object message, IActorRef sender)
    {
        try
        {
            if (!log.IsInPass)
            {
                _inPass.Add(log);
                log.BeginPass(_time);
            }
            log.Handle(message, sender);
        }
        catch (Exception failure) when (IsRecoverable(failure))
        {
            Restart(log, failure);
        }
    }

    private void EndPass(LogDriver log)
    {
        try
        {
            log.EndPass();
            if (log.NextTick is { } due && due < _nextTick) _nextTick = due;
        }
        catch (Exception failure) when (IsRecoverable(failure))
        {
            Restart(log, failure);
        }
    }

    private void Restart(LogDriver log, Exception failure)
    {
        _shard.Logger.Error(failure, "The log of {Partition} has failed, and restarts from its state on disk", log.Partition);
        _logs[log.Partition.Value] = null;
        log.Stop();
        LogOf(log.Partition);
    }

    /// <summary>Every log must resume, also one of which this node has nothing on disk.</summary>
    private void OpenAfterRewind()
    {
        var (ring, self) = (_shard.Context.Requests.Ring, _shard.Context.Requests.Self);
        if (ring.Rewinds.Count == 0) return;
        foreach (var partition in _partitions.Where(one => ring.PreferenceList(one, ring.Replicas).IsPrimary(self)))
            LogOf(partition);
    }

    private void FindStored() => _storage.Tell(new FindLogs(Self, _partitions), ActorRefs.NoSender);

    private LogDriver LogOf(PartitionId partition) =>
        _logs[partition.Value] ??= new LogDriver(_shard, new PartitionAddress(Self, partition));

    private IActorRef EvaluatorOf(PartitionId partition) =>
        _evaluators[partition.Value] ??= Context.ActorOf(EvaluatorActor.Props(_shard.Context.Disk), $"evaluator-{partition}");

    private sealed class Wake : ILocalMessage
    {
        public static readonly Wake Instance = new();
    }
}
