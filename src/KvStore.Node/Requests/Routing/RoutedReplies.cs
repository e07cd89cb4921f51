using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Routing;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>Classifies the replies to routed requests, and builds the failure replies that the origin generates. Pure.</summary>
internal static class RoutedReplies
{
    /// <summary>Classifies a reply. Null stands for a timeout.</summary>
    public static ReplyKind KindOf(object? reply) => reply switch
    {
        null => ReplyKind.Lost,
        ClientProtocol.PutDone put => (put.Result, put.Refusal) switch
        {
            (RequestResult.Done, _) => ReplyKind.Answered,
            (RequestResult.Unknown, Refusal.Unreachable or Refusal.StaleEpoch) => ReplyKind.Interrupted,
            (RequestResult.Unknown, _) => ReplyKind.Unconfirmed,
            (_, Refusal.Unreachable or Refusal.StaleEpoch) => ReplyKind.Unavailable,
            (_, Refusal.None or Refusal.NotReady or Refusal.Busy) => ReplyKind.NoQuorum,
            _ => ReplyKind.Rejected,
        },
        ClientProtocol.CommandDone command => (command.Result, command.Failure) switch
        {
            (RequestResult.Done, _) => ReplyKind.Answered,
            (RequestResult.Unknown, CommandFailure.Unreachable or CommandFailure.StaleRing) => ReplyKind.Interrupted,
            (RequestResult.Unknown, CommandFailure.Forgotten) => ReplyKind.Lost,
            (RequestResult.Unknown, _) => ReplyKind.Unconfirmed,
            (_, CommandFailure.Unreachable or CommandFailure.StaleRing) => ReplyKind.Unavailable,
            (_, CommandFailure.TooFewPrimaries or CommandFailure.Contention) => ReplyKind.NoQuorum,
            _ => ReplyKind.Rejected,
        },
        ClientProtocol.Busy => ReplyKind.Busy,
        ClientProtocol.BadRequest bad => bad.Kind == BadRequestKind.NoBucket ? ReplyKind.NoBucket : ReplyKind.Rejected,
        _ => ReplyKind.Answered,
    };

    /// <summary>Returns why the router must make another attempt, or null if it passes the reply on.</summary>
    public static AttemptFailure? FailureOf(object reply) => reply switch
    {
        LeaderProtocol.NotRouted notRouted => notRouted.Failure,
        ClientProtocol.PutDone { Result: RequestResult.NotDone, Refusal: Refusal.NotReady } => AttemptFailure.Unavailable,
        ClientProtocol.PutDone { Result: RequestResult.NotDone, Refusal: Refusal.Busy } => AttemptFailure.Busy,
        ClientProtocol.StrongKeyDone { Outcome: RegisterOutcome.NotDone { Reason: RegisterFailure.StaleRing } } =>
            AttemptFailure.Unavailable,
        _ => KindOf(reply) switch
        {
            ReplyKind.Unavailable => AttemptFailure.Unavailable,
            ReplyKind.Interrupted => AttemptFailure.Interrupted,
            _ => null,
        },
    };

    /// <summary>Returns the reply to a call that gets no further attempt.</summary>
    public static object Failed(RoutedClientCall call) => call.LastReply switch
    {
        ClientProtocol.PutDone { Refusal: Refusal.Busy or Refusal.NotReady } or ClientProtocol.CommandDone => call.LastReply,
        _ => NoQuorum(call.Request, RequestResult.NotDone),
    };

    /// <summary>Turns a refusal into an unknown outcome, because an earlier attempt may have taken effect.</summary>
    public static object AfterUnknown(ClientProtocol.IClientRequest request, object reply) => reply switch
    {
        ClientProtocol.PutDone { Result: RequestResult.NotDone } put => put with { Result = RequestResult.Unknown },
        ClientProtocol.CommandDone { Result: RequestResult.NotDone } command => command with { Result = RequestResult.Unknown },
        _ when request is ClientProtocol.StrongKeyRequest { Command: RegisterCommand.Get } => reply,
        ClientProtocol.StrongKeyDone { Outcome: RegisterOutcome.NotDone notDone } register =>
            register with { Outcome = new RegisterOutcome.Unknown(notDone.Reason) },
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
                ? new RegisterOutcome.Unknown(RegisterFailure.NoMajority)
                : new RegisterOutcome.NotDone(RegisterFailure.NoMajority)),
    };
}
