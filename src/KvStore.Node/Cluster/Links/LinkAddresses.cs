using Akka.Actor;
using KvStore.Node.Addresses;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>Creates the addresses of a link, at which senders encode their own messages (<see cref="EncodedMessage"/>).</summary>
internal static class LinkAddresses
{
    public static RouterAddress ForRequests(IActorRef link, bool hasShards) => new(link, (ref message, _) =>
    {
        message = EncodedMessage.Of(message, hasShards) ?? message;
        return link;
    });

    /// <summary>Returns the function with which the reply addresses of a link wrap a reply. They share it.</summary>
    public static Func<PeerReplyAddress, IWireMessage, object> ForReplies(ReplyBacklog backlog, bool hasShards) => (to, reply) =>
    {
        var bytes = backlog.Admit(ref reply);
        try
        {
            return new PeerLinkActor.Answer(to, reply, EncodedMessage.Of(reply, hasShards), backlog, bytes);
        }
        catch
        {
            // The link never sees a reply that could not be encoded.
            backlog.Release(bytes);
            throw;
        }
    };
}
