using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// A reply address that is served on a coordinator. Delivering a reply may encode it for its client, which the link would
/// otherwise do for all shards. Immutable and thread-safe.
/// </summary>
internal sealed class ReplyThroughShard(IActorRef coordinator, IActorRef replyTo) : MinimalActorRef, IBatchedAddress
{
    public override ActorPath Path => replyTo.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    public IActorRef Resolve(ref object message, ref IActorRef? sender)
    {
        message = new Arrived(replyTo, message);
        return coordinator;
    }

    protected override void TellInternal(object message, IActorRef? sender) => replyTo.Tell(message, sender);

    public sealed record Arrived(IActorRef To, object Reply) : ILocalMessage;
}
