using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>A routed request, with the client that awaits the reply.</summary>
internal sealed class RoutedClientCall(
    ClientProtocol.ILeaderRequest request, PartitionId partition, IActorRef client, TimeSpan arrivedAt, TimeSpan deadline)
    : RoutedCall(arrivedAt, deadline)
{
    private volatile ClientProtocol.CommandDone? _lateReply;

    /// <summary>The request. It is released with the reply, because the route may keep the call for longer.</summary>
    public ClientProtocol.ILeaderRequest Request { get; private set; } = request;

    public PartitionId Partition => partition;

    public bool IsStrong { get; init; }

    /// <summary>A read simply runs again, and a strong key has its own record of requests. This parses the command.</summary>
    public override bool NeedsProof =>
        Request is ClientProtocol.Put
        || (!IsStrong && Request is ClientProtocol.RunCommand run && !InternalBuckets.OnlyReads(run));

    /// <summary>The client. It is released too, because its address may refer to the request.</summary>
    public IActorRef Client { get; private set; } = client;

    /// <summary>The reply to the last attempt that failed.</summary>
    public object? LastReply { get; set; }

    /// <summary>Keeps the reply of an abandoned attempt, because the primaries remember only small ones. Thread-safe.</summary>
    public void OnLateReply(object reply)
    {
        if (Request is not null && reply is ClientProtocol.CommandDone { Result: RequestResult.Done } done) _lateReply = done;
    }

    public void Reply(object reply)
    {
        // Of several abandoned attempts, the one that has replied may have changed nothing.
        if (Interruptions == 1 && reply is ClientProtocol.CommandDone { Result: RequestResult.Done, Answer.IsEmpty: true })
            reply = _lateReply ?? reply;
        Client.Tell(MayHaveRun ? RoutedReplies.AfterUnknown(Request, reply) : reply, ActorRefs.NoSender);
        (Request, Client, LastReply, _lateReply) = (null!, ActorRefs.Nobody, null, null);
    }
}
