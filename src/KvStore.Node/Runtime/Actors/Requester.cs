using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>The recipient of a request's replies.</summary>
/// <param name="ReplyTo">The sender of the request or of its batch.</param>
/// <param name="Index">The request's index in its batch, or -1 if it came alone.</param>
internal readonly record struct Requester(IActorRef ReplyTo, int Index)
{
    public static Requester None => Of(ActorRefs.Nobody);

    public bool IsEntry => Index >= 0;

    /// <inheritdoc cref="ReplicaProtocol.ReadReplica.MaxBytes"/>
    public int MaxBytes { get; init; }

    public bool Accepts(long stateBytes) => MaxBytes == 0 || stateBytes <= MaxBytes;

    /// <summary>Returns the requester of a message that came alone.</summary>
    public static Requester Of(IActorRef sender) => new(sender, Index: -1);

    /// <summary>Sends the request on. An entry travels as a <see cref="Delivery"/>, so that its reply has its index.</summary>
    public void Forward(object request, IActorRef to)
    {
        if (IsEntry) to.Tell(new Delivery(request, this), ActorRefs.NoSender);
        else to.Tell(request, ReplyTo);
    }
}

/// <summary>A message with its requester.</summary>
internal readonly record struct Delivery(object Message, Requester From) : ILocalMessage;
