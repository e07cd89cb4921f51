using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Disk;
using KvStore.Node.Images;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>The immutable dependencies of a node's handoff actors.</summary>
/// <param name="Self">This node.</param>
/// <param name="Disk">Its data set.</param>
/// <param name="Storage">The storage actor.</param>
/// <param name="Replicas">The parent of this node's replicas.</param>
/// <param name="Ring">The current ring.</param>
/// <param name="NodeOf">Returns the actor that accepts any message for another node.</param>
/// <param name="RingOwner">This node's ring owner actor.</param>
internal sealed record HandoffContext(
    NodeId Self, NodeDisk Disk, IActorRef Storage, IActorRef Replicas, CurrentRing Ring, Func<NodeId, IActorRef> NodeOf,
    IActorRef RingOwner)
{
    /// <summary>The hint actor.</summary>
    public required IActorRef Hints { get; init; }

    public required ImageContext Images { get; init; }

    public LogTable Logs { get; init; } = new();

    /// <summary>Sends a message to the ring owners of all members, because any of them may be coordinating the move.</summary>
    public void Announce(IWireMessage fact)
    {
        foreach (var member in Ring.Value!.Members)
            (member.Id == Self ? RingOwner : NodeOf(member.Id)).Tell(fact, ActorRefs.NoSender);
    }
}
