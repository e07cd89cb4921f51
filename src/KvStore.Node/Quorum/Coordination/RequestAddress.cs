using Akka.Actor;
using KvStore.Node.Actors;

namespace KvStore.Node.Coordination;

/// <summary>
/// The reply address of a <see cref="QuorumRequest"/>. A message that is sent to it reaches the aggregate with this address as
/// the sender. Immutable and thread-safe.
/// <para>It does not refer to the request. A link keeps the address until the peer replies, and the ended requests of a hung peer
/// would otherwise survive garbage collections and lengthen their pauses.</para>
/// </summary>
internal sealed class RequestAddress(IActorRef aggregate, int index) : MinimalActorRef, IBatchedAddress
{
    /// <summary>The actor that runs the request.</summary>
    public IActorRef Aggregate => aggregate;

    /// <summary>The request's place among the aggregate's requests.</summary>
    public int Index => index;

    public override ActorPath Path => aggregate.Path / $"request-{index}";

    public override IActorRefProvider Provider => ((IInternalActorRef)aggregate).Provider;

    public IActorRef Resolve(ref object message, ref IActorRef? sender)
    {
        sender = this;
        return aggregate;
    }

    protected override void TellInternal(object message, IActorRef? sender) => aggregate.Tell(message, this);
}
