using Akka.Actor;
using KvStore.Node.Actors;

namespace KvStore.Node.Disk;

/// <summary>
/// The address of the <see cref="StorageActor"/> for the partitions of one shard. It collects their messages in order, and sends
/// those of a pass as one. Reads wait with the writes, because some must see them. Not thread-safe: only the shard may use it.
/// </summary>
internal sealed class StorageOutbox(IActorRef storage) : MinimalActorRef
{
    private readonly List<Envelope> _entries = [];

    public override ActorPath Path => storage.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)storage).Provider;

    public void Flush()
    {
        if (_entries.Count == 0) return;
        if (_entries is [var only]) storage.Tell(only.Message, only.Sender);
        else storage.Tell(new MessageBatch([.. _entries]), ActorRefs.NoSender);
        _entries.Clear();
    }

    protected override void TellInternal(object message, IActorRef? sender) => _entries.Add(new Envelope(message, sender));
}
