using Akka.Actor;
using KvStore.Core.Routing;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// The reply address of one attempt of a routed request. A final reply goes straight to the client, without a detour through the
/// coordinator. The reply to an abandoned attempt does not end the call. Thread-safe.
/// </summary>
internal sealed class AttemptRef(IActorRef coordinator, RoutedClientCall call, int attempt) : MinimalActorRef
{
    public override ActorPath Path => coordinator.Path / $"attempt-{attempt}";

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    protected override void TellInternal(object message, IActorRef? sender)
    {
        if (!call.TryEndAttempt(attempt)) call.OnLateReply(message);
        else if (RoutedReplies.FailureOf(message) is not { } failure) call.Reply(message);
        else coordinator.Tell(new Failed(call, failure, message), ActorRefs.NoSender);
    }

    /// <summary>To the coordinator: the attempt has ended without a final reply.</summary>
    public sealed record Failed(RoutedClientCall Call, AttemptFailure Failure, object Reply) : ILocalMessage;
}
