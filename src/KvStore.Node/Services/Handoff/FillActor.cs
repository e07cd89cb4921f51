using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Causality;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Persistence;
using KvStore.Node.Replication;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// Receives one partition from each of its sources in turn, by performing the effects of a <see cref="HandoffReceiver"/> for
/// each. When all data has arrived and the replica has recorded that it is complete, the actor announces this to all members. It
/// repeats the announcement on request until the partition's next phase. A child of the handoff actor. Batches
/// go to an <see cref="IngestionActor"/> until that stops, and then each to a <see cref="HandoffBatchActor"/>.
/// <para>Invariants: (1) a stream's progress is written, with a sync, only after the replica has stored the data that it covers;
/// (2) the partition is announced as filled only after the replica's record of that is as durable as the replica's writes.</para>
/// </summary>
internal sealed class FillActor : ReceiveActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HandoffContext _context;
    private readonly ReplicaProtocol.FillReplica _fill;
    private readonly ulong _random;
    private readonly EngineWrites _writes;
    private readonly Queue<NodeId> _sources;
    private readonly List<HandoffEffect> _effects = [];
    private HandoffReceiver? _receiver;
    private VersionVector _seen = VersionVector.Empty;
    private ulong _randomCounter;
    private long _writerId;
    private IActorRef? _ingestion;
    private bool _merges;
    private bool _isFilled;

    public FillActor(HandoffContext context, ReplicaProtocol.FillReplica fill, ulong random)
    {
        (_context, _fill, _random) = (context, fill, random);
        _writes = new EngineWrites(context.Disk, Self, "receive a partition");
        _sources = new Queue<NodeId>(fill.Sources);
        Receive<ReplicaProtocol.FillReplica>(_ => OnAsked());
        Receive<NodeProtocol.HandoffEnvelope>(envelope => Do(receiver => receiver.OnMessage(envelope.Message, _effects)),
            envelope => envelope.Message.Handoff == _receiver?.Handoff);
        Receive<HandoffBatchActor.BatchStored>(OnBatchStored);
        Receive<HandoffBatchActor.BatchLost>(_ => Context.Stop(Self)); // the next request resumes from disk
        Receive<IngestionActor.Appended>(
            m => Do(receiver => receiver.OnStored(m.Session, m.Store.Number, m.Store.Progress, _effects)));
        Receive<Terminated>(_ => OnIngestionEnded(), ended => ended.ActorRef.Equals(_ingestion));
        Receive<ProgressSaved>(saved => Do(receiver => receiver.OnStored(saved.Session, saved.Number, saved.Progress, _effects)),
            saved => saved.Handoff == _receiver?.Handoff);
        Receive<StreamTimer>(timer => Do(receiver => receiver.OnTimer(timer.Number, NextRandom(), _effects)));
        Receive<HandoffMessages.MarkedFilled>(
            _ => _context.Storage.Tell(new StorageProtocol.Settle(Self, _writerId = _context.Disk.NextLife())));
        Receive<StorageProtocol.Settled>(_ => OnFilled(), settled => settled.WriterId == _writerId);
        Receive<EngineWrites.Retry>(_ => _writes.SubmitWaiting());
        Receive<Status.Failure>(
            failure => throw new StorageException("the progress of a handoff stream could not be written", failure.Cause));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HandoffContext context, ReplicaProtocol.FillReplica fill, ulong random) =>
        LocalProps.Of(() => new FillActor(context, fill, random));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    protected override void PreStart() => NextSource();

    private void OnAsked()
    {
        if (_isFilled) Announce();
        else if (_sources.Count == 0) MarkFilled();
    }

    private void NextSource()
    {
        if (!_sources.TryPeek(out var source))
        {
            _receiver = null;
            MarkFilled();
            return;
        }
        var handoff = new HandoffId(_fill.Partition, source, _context.Self, _fill.Epoch);
        _receiver = new HandoffReceiver(handoff, HandoffProgressRecord.Load(_context.Disk.Store, handoff), _context.Options);
        Do(receiver => receiver.Start(NextRandom(), _effects));
    }

    /// <summary>
    /// Repeated until the replica replies, because the replica or the storage actor may have restarted meanwhile.
    /// </summary>
    private void MarkFilled() => _context.Replicas.Tell(new HandoffMessages.MarkFilled(_fill.Partition, _fill.Epoch, _seen));

    private void Do(Action<HandoffReceiver> step)
    {
        if (_receiver is not { } receiver) return;
        step(receiver);
        var effects = _effects.ToArray();
        _effects.Clear();
        foreach (var effect in effects) Perform(effect);
    }

    private void Perform(HandoffEffect effect)
    {
        switch (effect)
        {
            case HandoffEffect.Send send:
                _context.NodeOf(send.To).Tell(new NodeProtocol.HandoffEnvelope(_context.Self, send.Message));
                break;
            case HandoffEffect.Store store:
                Store(store);
                break;
            case HandoffEffect.StartTimer timer:
                Timers.StartSingleTimer(nameof(StreamTimer), new StreamTimer(timer.Number), timer.Delay);
                break;
            case HandoffEffect.Filled filled:
                _log.Info("Partition {Partition} has arrived from node {Node}", _fill.Partition, filled.Handoff.Source);
                Timers.CancelAll();
                _seen = _seen.Join(filled.Seen);
                _merges = true;
                _sources.Dequeue();
                NextSource();
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void Store(HandoffEffect.Store store)
    {
        _context.Replicas.Tell(new HandoffMessages.BatchArrived(_fill.Partition));
        _merges |= _ingestion is null && (_context.Ring.Value!.Level < ClusterVersion.V5
            || (store.Progress.IsComplete && store.Items.Length < _context.ReplicaOptions.IngestedFromKeys));
        if (_merges) Context.ActorOf(HandoffBatchActor.Props(_context, _receiver!.Session, store));
        else
        {
            _ingestion ??= Context.Watch(Context.ActorOf(IngestionActor.Props(_context)));
            _ingestion.Tell(new IngestionActor.Append(_receiver!.Session, store));
        }
    }

    /// <summary>Requests the stream again from the progress on disk, because the open table is gone.</summary>
    private void OnIngestionEnded()
    {
        _merges = true;
        NextSource();
    }

    private void OnBatchStored(HandoffBatchActor.BatchStored stored)
    {
        var store = stored.Store;
        var batch = new WriteBatch()
            .Put(DataKeys.Handoff(store.Handoff), HandoffProgressRecord.BytesOf(store.Handoff, store.Progress));
        _writes.Write(batch).PipeTo(Self,
            success: () => new ProgressSaved(store.Handoff, stored.Session, store.Number, store.Progress));
    }

    private void OnFilled()
    {
        _isFilled = true;
        Announce();
    }

    private void Announce() => _context.Announce(new ReplicaProtocol.ReplicaFilled(_context.Self, _fill.Partition, _fill.Epoch));

    private ulong NextRandom() => unchecked(_random + (++_randomCounter * 0x9E37_79B9_7F4A_7C15));

    private sealed record ProgressSaved(HandoffId Handoff, ulong Session, ulong Number, HandoffProgress Progress) : ILocalMessage;

    private sealed record StreamTimer(ulong Number) : ILocalMessage;
}
