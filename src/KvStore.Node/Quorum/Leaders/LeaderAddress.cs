using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Leaders;

/// <summary>
/// The address of one <see cref="PartitionLeader"/>. What is sent to it reaches the coordinator as a <see cref="LeaderMessage"/>.
/// Immutable and thread-safe.
/// </summary>
internal sealed class LeaderAddress(IActorRef coordinator, PartitionId partition) : MinimalActorRef, IBatchedAddress
{
    public PartitionId Partition => partition;

    public override ActorPath Path => coordinator.Path / $"leader-{partition.Value}";

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    public IActorRef? Resolve(ref object message, ref IActorRef? sender)
    {
        message = new LeaderMessage(this, message);
        return coordinator;
    }

    protected override void TellInternal(object message, IActorRef? sender) =>
        coordinator.Tell(new LeaderMessage(this, message), sender);
}

/// <summary>A message that was sent to a <see cref="LeaderAddress"/>.</summary>
internal sealed record LeaderMessage(LeaderAddress To, object Message) : ILocalMessage;
