using Akka.Actor;
using KvStore.Node.Actors;

namespace KvStore.Node.Links;

/// <summary>The address of the link to a peer. It cannot be watched. Immutable and thread-safe.</summary>
internal sealed class LinkAddress(IActorRef link, bool hasShards = false) : MinimalActorRef, IBatchedAddress
{
    public IActorRef Actor => link;

    public override ActorPath Path => link.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)link).Provider;

    public IActorRef? Resolve(ref object message, ref IActorRef? sender)
    {
        message = EncodedMessage.Of(message, hasShards) ?? message;
        return link;
    }

    protected override void TellInternal(object message, IActorRef? sender) =>
        link.Tell(EncodedMessage.Of(message, hasShards) ?? message, sender);
}
