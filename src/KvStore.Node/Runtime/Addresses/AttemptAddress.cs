using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Addresses;

/// <summary>
/// The sender of one attempt of a request on its way to a leader. It tells a late reply from that of the present attempt.
/// Immutable and thread-safe.
/// </summary>
/// <param name="call">The request.</param>
/// <param name="attempt">The attempt's number.</param>
/// <param name="isHandledByOwner">Whether a batched reply is handled in the request's coordinator. Handling it may encode it for
/// its client, which one link would otherwise do for all shards.</param>
internal sealed class AttemptAddress(IAttemptHandler call, int attempt, bool isHandledByOwner = false)
    : MinimalActorRef, IBatchedAddress
{
    public override ActorPath Path => call.Owner.Path / $"attempt-{attempt}";

    public override IActorRefProvider Provider => ((IInternalActorRef)call.Owner).Provider;

    public IActorRef? Resolve(ref object message, ref IActorRef? sender)
    {
        if (isHandledByOwner)
        {
            message = new Replied(this, message);
            return call.Owner;
        }
        call.OnReply(attempt, message);
        return null;
    }

    protected override void TellInternal(object message, IActorRef? sender) => call.OnReply(attempt, message);

    /// <summary>To the owner, which tells the reply to the address.</summary>
    public sealed record Replied(AttemptAddress To, object Reply) : ILocalMessage;
}

/// <summary>Receives the replies to the attempts of one request.</summary>
internal interface IAttemptHandler
{
    /// <summary>The coordinator that makes the attempts.</summary>
    IActorRef Owner { get; }

    /// <inheritdoc cref="IReplyHandler.OnReply"/>
    void OnReply(int attempt, object reply);
}
