using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>
/// The address of one partition in the shard actor that hosts it. The shard sees this address as the sender of each message, and
/// gets the original sender from <see cref="Unwrap"/>. Addresses of the same shard and partition are equal. Thread-safe.
/// </summary>
internal sealed class PartitionAddress(IActorRef shard, PartitionId partition) : MinimalActorRef, IBatchedAddress
{
    public PartitionId Partition => partition;

    public override ActorPath Path => field ??= shard.Path / partition.ToString();

    public override IActorRefProvider Provider => ((IInternalActorRef)shard).Provider;

    /// <summary>Restores a message that the shard has received, and returns its sender.</summary>
    public static IActorRef Unwrap(ref object message)
    {
        if (message is not Relayed relayed) return ActorRefs.Nobody;
        message = relayed.Message;
        return relayed.Sender;
    }

    public IActorRef Resolve(ref object message, ref IActorRef? sender)
    {
        if (sender is not null) message = new Relayed(message, sender);
        sender = this;
        return shard;
    }

    protected override void TellInternal(object message, IActorRef? sender) =>
        shard.Tell(sender is null ? message : new Relayed(message, sender), this);

    private sealed record Relayed(object Message, IActorRef Sender) : ILocalMessage;
}
