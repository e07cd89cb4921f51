using System.Runtime.InteropServices;
using Akka.Actor;
using KvStore.Node.Actors;

namespace KvStore.Node.Disk;

/// <summary>
/// The tickets of the writes in one engine batch. The writers of a shard get their replies in one message. Owned by the
/// <see cref="StorageActor"/>, which must not change it between the batch's submission and its end: the engine's thread reads it.
/// </summary>
internal sealed class BatchTickets
{
    private readonly List<StorageProtocol.WriteTicket> _tickets = [];

    public void Add(StorageProtocol.WriteTicket ticket) => _tickets.Add(ticket);

    public void Clear() => _tickets.Clear();

    public void ReplyLogged(MessageBatcher replies)
    {
        foreach (ref readonly var ticket in CollectionsMarshal.AsSpan(_tickets))
        {
            if (ticket.WantsLogged)
                replies.Tell(ticket.ReplyTo, new StorageProtocol.Logged(ticket.WriterId, ticket.Tag), ActorRefs.NoSender);
        }
        replies.Flush();
    }

    public void ReplyCommitted(MessageBatcher replies)
    {
        foreach (ref readonly var ticket in CollectionsMarshal.AsSpan(_tickets))
            replies.Tell(ticket.ReplyTo, new StorageProtocol.Committed(ticket.WriterId, ticket.Tag), ActorRefs.NoSender);
        replies.Flush();
    }
}
