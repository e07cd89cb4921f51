using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// A routed request, with the client that awaits the reply. A final reply goes straight to the client, without a detour through
/// the coordinator, so <see cref="OnReply"/> is thread-safe.
/// </summary>
internal sealed class RoutedClientCall(
    in RequestEnvelope envelope, IActorRef coordinator, PartitionId partition, TimeSpan arrivedAt, TimeSpan deadline)
    : RoutedCall(arrivedAt, deadline), IAttemptHandler
{
    private volatile ClientProtocol.CommandDone? _lateReply;

    /// <summary>The request. It is released with the reply, because the route may keep the call for longer.</summary>
    public ClientProtocol.ILeaderRequest Request { get; private set; } = (ClientProtocol.ILeaderRequest)envelope.Request;

    public RequestOrigin Origin { get; } = envelope.Origin;

    public IActorRef Owner => coordinator;

    public PartitionId Partition => partition;

    public bool IsStrong { get; init; }

    /// <summary>A read simply runs again, and a strong key has its own record of requests. This parses the command.</summary>
    public override bool NeedsProof =>
        Request is ClientProtocol.Put
        || (!IsStrong && Request is ClientProtocol.RunCommand run && !InternalBuckets.OnlyReads(run));

    /// <summary>The client. It is released too, because its address may refer to the request.</summary>
    public IActorRef Client { get; private set; } = envelope.ReplyTo;

    /// <summary>The reply to the last attempt that failed.</summary>
    public object? LastReply { get; set; }

    public void OnReply(int attempt, object reply)
    {
        var wasAbandoned = !TryEndAttempt(attempt);
        if (wasAbandoned) OnLateReply(attempt, reply);
        else if (FailureOf(reply) is { } failure) coordinator.Tell(new AttemptFailed(this, failure, reply), ActorRefs.NoSender);
        else Reply(reply);
    }

    public void Reply(object reply)
    {
        // Of several abandoned attempts, the one that has replied may have changed nothing.
        if (Interruptions == 1 && reply is ClientProtocol.CommandDone { Result: RequestResult.Done, Answer.IsEmpty: true })
            reply = _lateReply ?? reply;
        Client.Tell(MayHaveRun ? RoutedReplies.AfterUnknown(Request, reply) : reply, ActorRefs.NoSender);
        Request = null!;
        Client = ActorRefs.Nobody;
        LastReply = null;
        _lateReply = null;
    }

    /// <summary>Returns why the router must make another attempt, or null if the reply is final.</summary>
    private static AttemptFailure? FailureOf(object reply)
    {
        if (reply is LeaderProtocol.NotRouted notRouted) return notRouted.Failure;
        return RequestOutcomes.Of(reply) switch
        {
            RequestOutcome.Unreachable or RequestOutcome.StaleRing => AttemptFailure.Unavailable,
            RequestOutcome.ReplicaNotReady => AttemptFailure.Unavailable,
            RequestOutcome.ReplicaBusy => AttemptFailure.Busy,
            RequestOutcome.Interrupted => AttemptFailure.Interrupted,
            _ => null,
        };
    }

    private void OnLateReply(int attempt, object reply)
    {
        var isResult = FailureOf(reply) is null
            && RequestOutcomes.Of(reply) is RequestOutcome.Answered or RequestOutcome.NeedsMemory;
        if (!isResult || Request is null) return;

        // A repetition may lack the reply, because the primaries remember only small ones.
        if (reply is ClientProtocol.CommandDone done) _lateReply = done;
        coordinator.Tell(new AnsweredLate(this, attempt, reply), ActorRefs.NoSender);
    }

    /// <summary>To the coordinator: an abandoned attempt has succeeded after all.</summary>
    public sealed record AnsweredLate(RoutedClientCall Call, int Attempt, object Reply) : ILocalMessage;

    /// <summary>To the coordinator: the attempt has ended without a final reply.</summary>
    public sealed record AttemptFailed(RoutedClientCall Call, AttemptFailure Failure, object Reply) : ILocalMessage;
}
