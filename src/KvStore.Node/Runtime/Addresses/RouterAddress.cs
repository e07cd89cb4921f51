using Akka.Actor;
using KvStore.Node.Actors;

namespace KvStore.Node.Addresses;

/// <summary>
/// An address that chooses each message's recipient on the sender's thread, as an Akka.NET router does. A
/// <see cref="MessageBatcher"/> sees through it. It cannot be watched. Immutable and thread-safe.
/// </summary>
/// <param name="actor">The actor whose path it has.</param>
/// <param name="route">Runs on any thread.</param>
internal sealed class RouterAddress(IActorRef actor, RouterAddress.Route route) : MinimalActorRef, IBatchedAddress
{
    /// <summary>Returns the recipient of a message, which it may replace, or null if it has handled the message itself.</summary>
    public delegate IActorRef? Route(ref object message, IActorRef? sender);

    public IActorRef Actor => actor;

    public override ActorPath Path => actor.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)actor).Provider;

    public IActorRef? Resolve(ref object message, ref IActorRef? sender) => route(ref message, sender);

    protected override void TellInternal(object message, IActorRef? sender)
    {
        var recipient = route(ref message, sender);
        recipient?.Tell(message, sender);
    }
}
