using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>
/// Collects the messages of one pass over a batch, and sends one message to each actor. Messages to an
/// <see cref="IBatchedAddress"/> keep their order, and wait for <see cref="Flush"/>. All others are sent at once. Not
/// thread-safe.
/// </summary>
internal sealed class MessageBatcher
{
    /// <summary>A pass has few recipients, so a linear search is fastest. The lists are reused.</summary>
    private readonly List<(IActorRef? Actor, List<Envelope> Entries)> _recipients = [];

    private int _used;

    public bool IsEmpty => _used == 0;

    public void Tell(IActorRef to, object message, IActorRef? sender)
    {
        if (to is not IBatchedAddress address) to.Tell(message, sender);
        else if (address.Resolve(ref message, ref sender) is { } actor) EntriesFor(actor).Add(new Envelope(message, sender));
    }

    public void Flush()
    {
        for (var i = 0; i < _used; i++)
        {
            var (actor, entries) = _recipients[i];
            if (entries is [var only]) actor!.Tell(only.Message, only.Sender);
            else actor!.Tell(new MessageBatch([.. entries]), ActorRefs.NoSender);
            entries.Clear();
            _recipients[i] = (null, entries);
        }
        _used = 0;
    }

    private List<Envelope> EntriesFor(IActorRef actor)
    {
        for (var i = 0; i < _used; i++)
        {
            if (ReferenceEquals(_recipients[i].Actor, actor)) return _recipients[i].Entries;
        }
        if (_used == _recipients.Count) _recipients.Add((null, []));
        var entries = _recipients[_used].Entries;
        _recipients[_used++] = (actor, entries);
        return entries;
    }
}

/// <summary>Messages for one actor, which handles them in order and in one pass. A sender may be null.</summary>
internal sealed record MessageBatch(Envelope[] Entries) : ILocalMessage;

/// <summary>An address that stands for an actor which accepts a <see cref="MessageBatch"/>.</summary>
internal interface IBatchedAddress
{
    /// <summary>
    /// Returns the actor for a message, and changes the message and its sender into those that the actor expects. Returns null if
    /// nothing remains to be sent.
    /// </summary>
    IActorRef? Resolve(ref object message, ref IActorRef? sender);
}
