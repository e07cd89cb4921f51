using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Addresses;

/// <summary>
/// A reply address that forwards each message to an actor as <see cref="Tagged"/>, so that the actor can match replies to
/// concurrent requests. Cheaper than an ask, and needs no task. Immutable and thread-safe.
/// </summary>
internal sealed class TaggedRef(IActorRef actor, long tag) : MinimalActorRef, IBatchedAddress
{
    public override ActorPath Path => actor.Path / $"answer-{tag}";

    public override IActorRefProvider Provider => ((IInternalActorRef)actor).Provider;

    public IActorRef? Resolve(ref object message, ref IActorRef? sender)
    {
        message = new Tagged(tag, message);
        if (actor is IBatchedAddress batched) return batched.Resolve(ref message, ref sender);
        actor.Tell(message);
        return null;
    }

    protected override void TellInternal(object message, IActorRef? sender) => actor.Tell(new Tagged(tag, message));
}

/// <summary>A reply that was sent to a <see cref="TaggedRef"/>.</summary>
internal sealed record Tagged(long Tag, object Answer) : ILocalMessage;
