using Akka.Actor;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>Returns the reply to a call that this member has relayed to another. Thread-safe.</summary>
/// <param name="client">Awaits the reply.</param>
/// <param name="attempt">Null if the call cannot be taken back.</param>
/// <param name="repeatedWrite">The request, if it may have taken effect before it was relayed.</param>
internal sealed class RelayReply(IActorRef client, RelayedCalls.Attempt? attempt, ClientProtocol.IClientRequest? repeatedWrite)
    : IReplyHandler
{
    public static IActorRef AddressFor(in RequestEnvelope envelope, RelayedCalls.Attempt? attempt, bool mayHaveWritten)
    {
        if (attempt is null && !mayHaveWritten) return envelope.ReplyTo;
        return new ReplyAddress(new RelayReply(envelope.ReplyTo, attempt, mayHaveWritten ? envelope.Request : null));
    }

    public void OnReply(object reply)
    {
        // The call runs again elsewhere, and its client would get two replies.
        var wasTakenBack = attempt is not null && attempt.TryEnd() is null;
        if (wasTakenBack) return;

        // Only this node knows of the earlier attempt, so a refusal by the link or the target must not say "not done". A type
        // mismatch is no refusal: the log has run the write, and found that no earlier attempt had.
        if (repeatedWrite is not null && reply is not ClientProtocol.BadRequest { Mismatch: not null })
            reply = RoutedReplies.AfterUnknown(repeatedWrite, reply);
        client.Tell(reply, ActorRefs.NoSender);
    }
}
