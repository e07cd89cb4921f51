using Akka.Actor;
using KvStore.Node.Calls;

namespace KvStore.Node.Transactions;

/// <summary>The address of a node's transaction actors, which divide the keys as the coordinators do. Thread-safe.</summary>
internal sealed class TransactionShards(RequestContext context, IActorRef[] actors) : MinimalActorRef
{
    public override ActorPath Path => actors[0].Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)actors[0]).Provider;

    public static string NameOf(int number) => number == 0 ? "transactions" : $"transactions-{number}";

    protected override void TellInternal(object message, IActorRef? sender)
    {
        var key = message is TransactionsActor.Run run ? run.Key : ((TransactionsActor.AwaitRelease)message).Request.Key;
        actors[actors.Length == 1 ? 0 : context.Ring.PartitionOf(key).Value % actors.Length].Tell(message, sender);
    }
}
