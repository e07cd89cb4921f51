using Akka.Actor;

namespace KvStore.Node.Addresses;

/// <summary>
/// A reply address for a recipient that cannot use a <see cref="TaggedRef"/>: it is outside the node, or the reply must not wait
/// in another mailbox. The callback runs on the replying thread, so it may only send messages. Immutable and thread-safe.
/// </summary>
/// <param name="owner">The actor whose path the address has.</param>
/// <param name="onReply">Receives each reply.</param>
internal sealed class CallbackRef(IActorRef owner, Action<object> onReply) : MinimalActorRef
{
    public override ActorPath Path => owner.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)owner).Provider;

    protected override void TellInternal(object message, IActorRef? sender) => onReply(message);
}
