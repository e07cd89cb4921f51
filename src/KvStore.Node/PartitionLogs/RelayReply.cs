using Akka.Actor;
using KvStore.Core.PartitionLogs;

namespace KvStore.Node.PartitionLogs;

/// <summary>The reply address of a relayed call. It drops the reply if the call has been taken back. Thread-safe.</summary>
internal sealed class RelayReply(IActorRef client, RelayedCalls.Attempt attempt) : MinimalActorRef
{
    public override ActorPath Path => client.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)client).Provider;

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (attempt.TryEnd() is not null) client.Tell(message, sender);
    }
}
