using Akka.Actor;
using KvStore.Client.Connection;

namespace KvStore.Client.Tests;

/// <summary>Asks a client's actor as <see cref="KvClient"/> does.</summary>
internal static class ClientQuestions
{
    public static Task<T> Call<T>(this IActorRef client, object subject, TimeSpan? timeout = null)
    {
        var reply = new AwaitedReply<T>(
            subject, TimeProvider.System, timeout ?? Timeout.InfiniteTimeSpan, graceSeconds: 0, CancellationToken.None);
        client.Tell(reply, ActorRefs.NoSender);
        return reply.Task;
    }
}
