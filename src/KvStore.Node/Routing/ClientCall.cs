using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>A routed request, with the client that awaits the reply.</summary>
internal sealed class ClientCall(
    ClientProtocol.ILeaderRequest request, PartitionId partition, IActorRef client, TimeSpan arrivedAt, TimeSpan deadline)
    : RoutedCall(arrivedAt, deadline)
{
    /// <summary>The request. It is released with the reply, because the route may keep the call for longer.</summary>
    public ClientProtocol.ILeaderRequest Request { get; private set; } = request;

    public PartitionId Partition => partition;

    public IActorRef Client => client;

    /// <summary>The reply to the last attempt that failed.</summary>
    public object? LastReply { get; set; }

    public void Reply(object reply)
    {
        client.Tell(MayHaveRun ? RoutedReplies.AfterUnknown(Request, reply) : reply, ActorRefs.NoSender);
        (Request, LastReply) = (null!, null);
    }
}
