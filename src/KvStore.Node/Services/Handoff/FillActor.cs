using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.HandoffStreams;
using KvStore.Node.Replication;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// Has a new primary's replica compare itself with its sources, and then announces to all members that it is filled. It repeats
/// either step whenever the move coordinator asks again. Below cluster version 6, a <see cref="StreamReceiverActor"/> copies the
/// keys instead. A child of the handoff actor, until the partition's next phase.
/// <para>Invariant: the partition is announced as filled only after the replica's record of that is as durable as the replica's
/// writes.</para>
/// </summary>
internal sealed class FillActor : ReceiveActor
{
    private readonly HandoffContext _context;
    private readonly ReplicaProtocol.FillReplica _fill;
    private readonly ulong _random;
    private IActorRef? _streams;

    /// <summary>The request to the replica; null while the streams are running.</summary>
    private HandoffMessages.Fill? _request;
    private long _writerId;
    private bool _isFilled;

    public FillActor(HandoffContext context, ReplicaProtocol.FillReplica fill, ulong random)
    {
        _context = context;
        _fill = fill;
        _random = random;
        Receive<ReplicaProtocol.FillReplica>(_ => OnAsked());
        Receive<NodeProtocol.HandoffEnvelope>(envelope => _streams?.Forward(envelope));
        Receive<StreamReceiverActor.Streamed>(OnStreamed);
        Receive<Terminated>(_ => Context.Stop(Self)); // the next request resumes the streams from their progress on disk
        Receive<HandoffMessages.Filled>(_ => Settle());
        Receive<StorageProtocol.Settled>(_ => OnFilled(), settled => settled.WriterId == _writerId);
    }

    public static Props Props(HandoffContext context, ReplicaProtocol.FillReplica fill, ulong random) =>
        LocalProps.Of(() => new FillActor(context, fill, random));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    protected override void PreStart()
    {
        if (_context.Ring.Value!.Level >= ClusterVersion.V6)
            _request = new HandoffMessages.Fill(_fill.Partition, _fill.Epoch, _fill.Sources, VersionVector.Empty);
        else _streams = Context.Watch(Context.ActorOf(StreamReceiverActor.Props(_context.Streams, _fill, _random)));
    }

    /// <summary>The request is repeated, because the replica or the storage actor may have restarted meanwhile.</summary>
    private void OnAsked()
    {
        if (_isFilled) Announce();
        else if (_request is not null) _context.Replicas.Tell(_request);
    }

    private void OnStreamed(StreamReceiverActor.Streamed streamed)
    {
        _request = new HandoffMessages.Fill(_fill.Partition, _fill.Epoch, Sources: [], streamed.Seen);
        OnAsked();
    }

    private void Settle()
    {
        _writerId = _context.Disk.NextLife();
        _context.Storage.Tell(new StorageProtocol.Settle(Self, _writerId));
    }

    private void OnFilled()
    {
        _isFilled = true;
        Announce();
    }

    private void Announce() => _context.Announce(new ReplicaProtocol.ReplicaFilled(_context.Self, _fill.Partition, _fill.Epoch));
}
