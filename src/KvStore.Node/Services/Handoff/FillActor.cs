using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Replication;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// Has a new primary's replica compare itself with its sources, and then announces to all members that it is filled. It repeats
/// either step whenever the move coordinator asks again. A child of the handoff actor, until the partition's next phase.
/// <para>Invariant: the partition is announced as filled only after the replica's record of that is as durable as the replica's
/// writes.</para>
/// </summary>
internal sealed class FillActor : ReceiveActor
{
    private readonly HandoffContext _context;
    private readonly ReplicaProtocol.FillReplica _fill;
    private long _writerId;
    private bool _isFilled;

    public FillActor(HandoffContext context, ReplicaProtocol.FillReplica fill)
    {
        _context = context;
        _fill = fill;
        Receive<ReplicaProtocol.FillReplica>(_ => OnAsked());
        Receive<HandoffMessages.Filled>(_ => Settle());
        Receive<StorageProtocol.Settled>(_ => OnFilled(), settled => settled.WriterId == _writerId);
    }

    public static Props Props(HandoffContext context, ReplicaProtocol.FillReplica fill) =>
        LocalProps.Of(() => new FillActor(context, fill));

    /// <summary>The request is repeated, because the replica or the storage actor may have restarted meanwhile.</summary>
    private void OnAsked()
    {
        if (_isFilled) Announce();
        else _context.Replicas.Tell(new HandoffMessages.Fill(_fill.Partition, _fill.Epoch, _fill.Sources));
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
