using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Node.Hints;

/// <summary>
/// Receives the replica's reply for a fallback copy and forwards it to the requester. If the copy was stored, it notifies the
/// hint actor first. Thread-safe.
/// </summary>
internal sealed class HintedCopyRef(IActorRef requester, IActorRef hints, HintActor.CopyStored[] copies) : MinimalActorRef
{
    public override ActorPath Path => hints.Path / "kept-copy";

    public override IActorRefProvider Provider => ((IInternalActorRef)hints).Provider;

    protected override void TellInternal(object message, IActorRef? sender)
    {
        if (message is ReplicaProtocol.ReplicaStored)
        {
            foreach (var stored in copies) hints.Tell(stored, ActorRefs.NoSender);
        }
        requester.Tell(message, sender);
    }
}
