using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;

namespace KvStore.Node.Transactions;

/// <summary>The address of a node's transaction actors, which divide the keys as the coordinators do. Thread-safe.</summary>
internal static class TransactionShards
{
    public static string NameOf(int number) => number == 0 ? "transactions" : $"transactions-{number}";

    public static IActorRef AddressOf(RequestContext context, IActorRef[] actors)
    {
        if (actors is [var only]) return only;
        return new RouterAddress(
            actors[0], (ref message, _) => actors[context.Ring.PartitionOf(KeyOf(message)).Value % actors.Length]);
    }

    private static BucketKey KeyOf(object message) =>
        message is TransactionsActor.Run run ? run.Key : ((TransactionsActor.AwaitRelease)message).Envelope.Request.Key;
}
