using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>Builds the replies with which a node fails a request, in the form that its kind expects. Pure.</summary>
internal static class RoutedReplies
{
    /// <summary>Returns the reply to a call that gets no further attempt.</summary>
    public static object Failed(RoutedClientCall call, bool reachesMajority)
    {
        if (call.LastReply is ClientProtocol.PutDone { Refusal: Refusal.Busy or Refusal.NotReady } or ClientProtocol.CommandDone)
            return call.LastReply;
        var failure = NoQuorum(call.Request, RequestResult.NotDone);

        // The election has taken too long. An error about unreachable replicas would send the operator to look for a failed node.
        return reachesMajority && failure is ClientProtocol.PutDone put ? put with { Reason = PutReason.Timeout } : failure;
    }

    /// <summary>Turns a refusal into an unknown outcome, because an earlier attempt may have taken effect.</summary>
    public static object AfterUnknown(ClientProtocol.IClientRequest request, object reply) => reply switch
    {
        ClientProtocol.PutDone { Result: RequestResult.NotDone } put => put with { Result = RequestResult.Unknown },
        ClientProtocol.CommandDone { Result: RequestResult.NotDone } command => command with { Result = RequestResult.Unknown },
        _ when request is ClientProtocol.StrongKeyRequest { Command: StrongOperation.Get } => reply,
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.NotDone notDone } strong =>
            strong with { Outcome = new StrongOutcome.Unknown(notDone.Reason) },
        ClientProtocol.Busy or ClientProtocol.BadRequest => NoQuorum(request, RequestResult.Unknown),
        _ => reply,
    };

    /// <summary>Returns the reply to a request that could not reach enough primaries.</summary>
    public static IWireMessage NoQuorum(ClientProtocol.IClientRequest request, RequestResult result) => request switch
    {
        ClientProtocol.Put =>
            new ClientProtocol.PutDone(request.Request, result, PutReason.QuorumImpossible, Refusal.None, default, Dot: null),
        ClientProtocol.RunCommand =>
            new ClientProtocol.CommandDone(request.Request, result, CommandFailure.TooFewPrimaries, default),
        _ => new ClientProtocol.StrongKeyDone(
            request.Request,
            result == RequestResult.Unknown
                ? new StrongOutcome.Unknown(StrongFailure.NoMajority)
                : new StrongOutcome.NotDone(StrongFailure.NoMajority)),
    };
}
