using Akka.Actor;
using KvStore.Core.Links;
using KvStore.Node.Addresses;

namespace KvStore.Node.Links;

/// <summary>Creates the addresses of a link, at which senders encode their own messages (<see cref="EncodedMessage"/>).</summary>
internal static class LinkAddresses
{
    public static RouterAddress ForRequests(IActorRef link, bool hasShards) => new(link, (ref message, _) =>
    {
        message = EncodedMessage.Of(message, hasShards) ?? message;
        return link;
    });

    /// <summary>The functions are static, because a closure would cost each request two more objects.</summary>
    public static PeerReplyAddress ForReply(IActorRef link, LinkRequestId request, bool hasShards) => hasShards
        ? new(link, request, static (to, reply) => new PeerLinkActor.Answer(to, reply, EncodedMessage.Of(reply, hasShards: true)))
        : new(link, request, static (to, reply) => new PeerLinkActor.Answer(to, reply, EncodedMessage.Of(reply)));
}
