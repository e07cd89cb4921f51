using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>The recipient of a request's replies.</summary>
internal readonly record struct Requester
{
    /// <summary>Narrow, so that a requester fits into two registers.</summary>
    private readonly short _index;

    public Requester(IActorRef replyTo, int index)
    {
        ReplyTo = replyTo;
        _index = checked((short)index);
    }

    public static Requester None => Of(ActorRefs.Nobody);

    /// <summary>The sender of the request or of its batch.</summary>
    public IActorRef ReplyTo { get; }

    /// <summary>The request's index in its batch, or -1 if it came alone.</summary>
    public int Index => _index;

    public bool IsEntry => Index >= 0;

    /// <inheritdoc cref="ReplicaProtocol.ReadReplica.MaxBytes"/>
    public int MaxBytes { get; init; }

    /// <summary>Whether another replica sends the value of this read.</summary>
    public bool AcceptsHeader { get; init; }

    public bool Accepts(long stateBytes) => MaxBytes == 0 || stateBytes <= MaxBytes;

    /// <summary>Returns the requester of a message that came alone.</summary>
    public static Requester Of(IActorRef sender) => new(sender, index: -1);

    /// <summary>Sends the request on. An entry travels as a <see cref="Delivery"/>, so that its reply has its index.</summary>
    public void Forward(object request, IActorRef to)
    {
        if (IsEntry) to.Tell(new Delivery(request, this), ActorRefs.NoSender);
        else to.Tell(request, ReplyTo);
    }
}

/// <summary>A message with its requester.</summary>
internal readonly record struct Delivery(object Message, Requester From) : ILocalMessage;
