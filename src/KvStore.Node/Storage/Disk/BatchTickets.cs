using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Changes;

namespace KvStore.Node.Disk;

/// <summary>
/// The tickets of the writes in one engine batch. The writers of a shard get their replies in one message. Owned by the
/// <see cref="StorageActor"/>, which must not change it between the batch's submission and its end: the engine's thread reads it.
/// </summary>
internal sealed class BatchTickets
{
    private readonly List<(StorageProtocol.WriteTicket Ticket, CommitGroup? Group)> _tickets = [];

    /// <summary>The ends that the change lists have with this batch.</summary>
    public List<(BucketName Bucket, ListEnd End)> ListEnds { get; } = [];

    public void Add(StorageProtocol.WriteTicket ticket, CommitGroup? group = null) => _tickets.Add((ticket, group));

    public void Clear()
    {
        _tickets.Clear();
        ListEnds.Clear();
    }

    public void ReplyLogged(MessageBatcher replies, bool awaitsSync)
    {
        foreach (var (ticket, group) in _tickets)
        {
            if (group?.Insertion is { } part) replies.Tell(ticket.ReplyTo, new CommitGroup.Insert(part), ActorRefs.NoSender);
            if (!awaitsSync || !ticket.WantsLogged) continue;
            object reply = group is null
                ? new StorageProtocol.Logged(ticket.WriterId, ticket.Tag)
                : new CommitGroup.AllLogged(group.Members);
            replies.Tell(ticket.ReplyTo, reply, ActorRefs.NoSender);
        }
        replies.Flush();
    }

    public void ReplyCommitted(MessageBatcher replies)
    {
        foreach (var (ticket, group) in _tickets)
        {
            group?.OnCommitted();
            object reply = group is null
                ? new StorageProtocol.Committed(ticket.WriterId, ticket.Tag)
                : new CommitGroup.AllCommitted(group.Members);
            replies.Tell(ticket.ReplyTo, reply, ActorRefs.NoSender);
        }
        replies.Flush();
    }
}
