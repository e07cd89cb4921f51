using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// The reply address of a write that is relayed after it may have taken effect. Only the relaying node knows that, so it reports
/// a refusal by the link or by the target node as an unknown outcome. Thread-safe.
/// </summary>
internal sealed class RepeatReply(IInternalActorRef client, ClientProtocol.IClientRequest request) : MinimalActorRef
{
    public override ActorPath Path => client.Path;

    public override IActorRefProvider Provider => client.Provider;

    /// <summary>Returns the client itself unless the write may have run.</summary>
    public static IActorRef For(IActorRef client, ClientProtocol.IClientRequest request, bool mayHaveRun) =>
        mayHaveRun ? new RepeatReply((IInternalActorRef)client, request) : client;

    /// <summary>A type mismatch is no refusal: the log has run the write, and found that no earlier attempt had.</summary>
    protected override void TellInternal(object message, IActorRef sender) =>
        client.Tell(
            message is ClientProtocol.BadRequest { Mismatch: not null } ? message : RoutedReplies.AfterUnknown(request, message),
            sender);
}
