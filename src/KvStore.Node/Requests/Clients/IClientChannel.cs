using Akka.Actor;

namespace KvStore.Node.Clients;

/// <summary>The way on which replies return to a .NET client or a <c>ClusterClient</c>. Thread-safe.</summary>
internal interface IClientChannel
{
    /// <summary>Sends a reply. Returns false if the client gets an error instead.</summary>
    bool Deliver(object reply);
}

/// <summary>The channel to a client that is an actor, in this actor system or behind Akka.Remote.</summary>
/// <param name="client">The actor.</param>
/// <param name="sender">The sender of the replies.</param>
internal sealed class ActorChannel(IActorRef client, IActorRef? sender) : IClientChannel
{
    public bool Deliver(object reply)
    {
        client.Tell(reply, sender);
        return true;
    }
}
