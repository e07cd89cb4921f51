using Akka.Actor;
using KvStore.Core.Links;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Addresses;

/// <summary>
/// The sender of a request from a peer. A message told to it returns over the link with the request's id. It represents a remote
/// actor, cannot be watched, and never leaves this node. Immutable and thread-safe.
/// </summary>
/// <param name="link">The actor of the link.</param>
/// <param name="request">The request's id on that link.</param>
/// <param name="wrap">Returns the message with which the link sends a reply.</param>
internal sealed class PeerReplyAddress(IActorRef link, LinkRequestId request, Func<PeerReplyAddress, IWireMessage, object> wrap)
    : MinimalActorRef, IBatchedAddress
{
    public override ActorPath Path => link.Path / $"{request.Correlation}";

    public override IActorRefProvider Provider => ((IInternalActorRef)link).Provider;

    public LinkRequestId Request => request;

    public IActorRef? Resolve(ref object message, ref IActorRef? sender)
    {
        if (message is not IWireMessage reply) return null;
        message = wrap(this, reply);
        sender = null;
        return link;
    }

    protected override void TellInternal(object message, IActorRef? sender)
    {
        var recipient = Resolve(ref message, ref sender);
        recipient?.Tell(message, sender);
    }
}
