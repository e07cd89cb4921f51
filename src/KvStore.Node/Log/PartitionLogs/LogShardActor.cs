using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Health;
using KvStore.Node.Images;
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
    private readonly List<PartitionId> _partitions;
    private readonly PartitionHost<LogDriver> _host;
    private readonly IActorRef?[] _evaluators;
    private RingEpoch _epoch;
    private TimeSpan _wakesAt = TimeSpan.MaxValue;
    private TimeSpan _nextTick = TimeSpan.MaxValue;

    public LogShardActor(LogContext context, int number)
    {
        var ring = context.Requests.Ring;
        _shard = new LogShard(context, Context.System.Scheduler, Context.GetLogger(), EvaluatorOf)
        {
            Events = Context.System.EventStream,
            ImageFetches = new ImageFetches(context.Images, Context),
        };
        _partitions = [.. ring.Partitions.Where(partition => partition.Value % context.Shards == number)];
        _evaluators = new IActorRef?[ring.PartitionCount];
        _host = new PartitionHost<LogDriver>(Self, Context.System.Scheduler)
        {
            Start = (slot, _) => new LogDriver(_shard, slot),
            OnFailure = LogFailure,
        };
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
        _shard.Storage.Flush();
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _host.Stop();
    }

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Log);
        _shard.Time = _shard.Context.Requests.Clock.Read();
        try
        {
            if (message is MessageBatch batch)
            {
                foreach (var entry in batch.Entries) Handle(entry.Message, entry.Sender);
            }
            else Handle(message, Sender);
            foreach (var log in _shard.InPass) EndPass(log);
            _shard.InPass.Clear();
        }
        finally
        {
            _shard.Storage.Flush();
            _shard.Messages.Flush();
        }
        if (_nextTick >= _wakesAt) return;
        _wakesAt = _nextTick;
        Timers.StartSingleTimer(Wake.Instance, Wake.Instance, Times.Longest(_wakesAt - _shard.Time.Elapsed, ShortestSleep));
    }

    private void Handle(object message, IActorRef sender)
    {
        switch (message)
        {
            case HostedMessage hosted: Deliver(hosted.To.Partition, hosted.Message, Requester.Of(sender)); break;
            case LogProtocol.LogEnvelope envelope: Deliver(envelope.Partition, envelope, Requester.Of(sender)); break;
            case CommitGroup.AllCommitted committed: OnCommitted(committed.Members); break;
            case CommitGroup.Insert insert: insert.Run(); break;
            case Wake: OnWake(); break;
            case ImageFetchActor.Fetched or ImageFetchActor.Failed:
                if (_shard.ImageFetches.PartitionOf(sender) is { } fetching) Deliver(fetching, message, Requester.Of(sender));
                break;
            case FindLogs.Found found: found.Partitions.ForEach(partition => _host.Open(partition)); break;
            case CurrentRing.RingChanged changed: OnRing(changed); break;
            case AvailabilityChanged:
                _host.DeliverToAll(message, Requester.None);
                OpenAfterRewind();
                break;
            case StorageProtocol.StorageRestarted:
                _host.DeliverToAll(message, Requester.None);
                FindStored();
                break;
            default: Unhandled(message); break;
        }
    }

    private void OnRing(CurrentRing.RingChanged changed)
    {
        foreach (var slot in _host.Slots)
        {
            var isAffected = changed.Ring.EpochOf(slot.Partition) > _epoch;
            if (isAffected || slot.Part.AwaitsRing) _host.Deliver(slot, changed, Requester.None);
        }

        _epoch = changed.Ring.Epoch;
        OpenAfterRewind();
    }

    private void OnCommitted(CommitGroup.Member[] commits)
    {
        foreach (var commit in commits)
            Deliver(commit.Partition, new StorageProtocol.Committed(commit.WriterId, commit.Tag), Requester.None);
    }

    private void OnWake()
    {
        _wakesAt = TimeSpan.MaxValue;
        _nextTick = TimeSpan.MaxValue;
        foreach (var partition in _partitions)
        {
            if (_host.Find(partition) is not { Part.NextTick: { } due } slot) continue;
            if (due <= _shard.Time.Elapsed) _host.Deliver(slot, LogDriver.Tick.Instance, Requester.None);
            else if (due < _nextTick) _nextTick = due;
        }
    }

    private void Deliver(PartitionId partition, object message, Requester from) =>
        _host.Deliver(_host.Open(partition), message, from);

    private void EndPass(LogDriver log)
    {
        var slot = _host.Open(log.Partition);

        // A log that has failed in this pass must not perform its effects.
        if (slot.Part != log) return;
        slot.Handle(LogDriver.PassEnded.Instance, Requester.None);
        if (log.NextTick is { } due && due < _nextTick) _nextTick = due;
    }

    private void LogFailure(PartitionId partition, Exception failure) =>
        _shard.Logger.Error(failure, "The log of {Partition} has failed, and restarts from its state on disk", partition);

    /// <summary>Every log must resume, also one of which this node has nothing on disk.</summary>
    private void OpenAfterRewind()
    {
        var ring = _shard.Context.Requests.Ring;
        var self = _shard.Context.Requests.Self;
        if (ring.Rewinds.Count == 0) return;
        foreach (var partition in _partitions.Where(one => ring.PreferenceList(one, ring.Replicas).IsPrimary(self)))
            _host.Open(partition);
    }

    private void FindStored() => _shard.Storage.Add(new FindLogs(Self, _partitions));

    private IActorRef EvaluatorOf(PartitionId partition) =>
        _evaluators[partition.Value] ??= Context.ActorOf(EvaluatorActor.Props(_shard.Context.Disk), $"evaluator-{partition}");

    private sealed class Wake : ILocalMessage
    {
        public static readonly Wake Instance = new();
    }
}
