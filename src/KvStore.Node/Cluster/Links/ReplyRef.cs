using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// The sender of a request from a peer. A message told to it returns over the link with the request's id. It represents a remote
/// actor, cannot be watched, and never leaves this node. Immutable and thread-safe.
/// </summary>
internal sealed class ReplyRef(IActorRef link, LinkRequestId request, bool hasShards = false) : MinimalActorRef, IBatchedAddress
{
    /// <summary>The node that sent the request.</summary>
    public NodeId Node { get; init; }

    public override ActorPath Path => link.Path / $"{request.Correlation}";

    public override IActorRefProvider Provider => ((IInternalActorRef)link).Provider;

    public LinkRequestId Request => request;

    public IActorRef? Resolve(ref object message, ref IActorRef? sender)
    {
        if (message is not IWireMessage reply) return null;
        (message, sender) = (new PeerLinkActor.Answer(this, reply, EncodedMessage.Of(reply, hasShards)), null);
        return link;
    }

    protected override void TellInternal(object message, IActorRef? sender) =>
        Resolve(ref message, ref sender)?.Tell(message, sender);
}
