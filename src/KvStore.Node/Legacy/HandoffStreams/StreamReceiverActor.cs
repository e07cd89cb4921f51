using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Causality;
using KvStore.Core.HandoffStreams;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Persistence;
using KvStore.Node.Replication;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.HandoffStreams;

/// <summary>
/// Receives one partition from each of its sources in turn, by performing the effects of a <see cref="HandoffReceiver"/> for
/// each. Each batch goes to a <see cref="HandoffBatchActor"/>. A child of a fill, which it tells <see cref="Streamed"/>.
/// <para>Invariant: a stream's progress is written and synced only after the replica has stored the data that it covers.</para>
/// </summary>
internal sealed class StreamReceiverActor : ReceiveActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly StreamContext _context;
    private readonly ReplicaProtocol.FillReplica _fill;
    private readonly ulong _random;
    private readonly EngineWrites _writes;
    private readonly Queue<NodeId> _sources;
    private readonly List<HandoffEffect> _effects = [];
    private HandoffReceiver? _receiver;
    private VersionVector _seen = VersionVector.Empty;
    private ulong _randomCounter;

    public StreamReceiverActor(StreamContext context, ReplicaProtocol.FillReplica fill, ulong random)
    {
        _context = context;
        _fill = fill;
        _random = random;
        _writes = new EngineWrites(context.Disk, Self, "receive a partition");
        _sources = new Queue<NodeId>(fill.Sources);
        Receive<NodeProtocol.HandoffEnvelope>(envelope => Do(receiver => receiver.OnMessage(envelope.Message, _effects)),
            envelope => envelope.Message.Handoff == _receiver?.Handoff);
        Receive<HandoffBatchActor.BatchStored>(OnBatchStored);
        Receive<HandoffBatchActor.BatchLost>(_ => Context.Stop(Self)); // the next request resumes from disk
        Receive<ProgressSaved>(saved => Do(receiver => receiver.OnStored(saved.Session, saved.Number, saved.Progress, _effects)),
            saved => saved.Handoff == _receiver?.Handoff);
        Receive<StreamTimer>(timer => Do(receiver => receiver.OnTimer(timer.Number, NextRandom(), _effects)));
        Receive<EngineWrites.Retry>(_ => _writes.SubmitWaiting());
        Receive<Status.Failure>(
            failure => throw new StorageException("the progress of a handoff stream could not be written", failure.Cause));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(StreamContext context, ReplicaProtocol.FillReplica fill, ulong random) =>
        LocalProps.Of(() => new StreamReceiverActor(context, fill, random));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    protected override void PreStart() => NextSource();

    private void NextSource()
    {
        if (!_sources.TryPeek(out var source))
        {
            _receiver = null;
            Context.Parent.Tell(new Streamed(_seen));
            return;
        }
        var handoff = new HandoffId(_fill.Partition, source, _context.Self, _fill.Epoch);
        _receiver = new HandoffReceiver(handoff, HandoffProgressRecord.Load(_context.Disk.Store, handoff), _context.Options);
        Do(receiver => receiver.Start(NextRandom(), _effects));
    }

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
        Context.ActorOf(HandoffBatchActor.Props(_context, _receiver!.Session, store));
    }

    private void OnBatchStored(HandoffBatchActor.BatchStored stored)
    {
        var store = stored.Store;
        var batch = new WriteBatch()
            .Put(DataKeys.Handoff(store.Handoff), HandoffProgressRecord.BytesOf(store.Handoff, store.Progress));
        _writes.Write(batch).PipeTo(Self,
            success: () => new ProgressSaved(store.Handoff, stored.Session, store.Number, store.Progress));
    }

    private ulong NextRandom() => unchecked(_random + (++_randomCounter * 0x9E37_79B9_7F4A_7C15));

    /// <summary>All streams are stored. <paramref name="Seen"/> covers the events that their sources had seen.</summary>
    public sealed record Streamed(VersionVector Seen) : ILocalMessage;

    private sealed record ProgressSaved(HandoffId Handoff, ulong Session, ulong Number, HandoffProgress Progress) : ILocalMessage;

    private sealed record StreamTimer(ulong Number) : ILocalMessage;
}
