using KvStore.Core.Coordination;
using KvStore.Core.Registers;
using KvStore.Core.Routing;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>Classifies the replies to routed requests, and builds the failure replies that the origin generates. Pure.</summary>
internal static class RoutedReplies
{
    /// <summary>Returns why the request needs another attempt, or null if the reply is final.</summary>
    public static AttemptFailure? FailureOf(object reply) => reply switch
    {
        ClientProtocol.PutDone { Result: RequestResult.Done } or ClientProtocol.CommandDone { Result: RequestResult.Done } =>
            null,
        LeaderProtocol.NotRouted notRouted => notRouted.Failure,
        ClientProtocol.PutDone { Refusal: Refusal.Unreachable or Refusal.StaleEpoch } put => FailureOf(put.Result),
        ClientProtocol.PutDone { Result: RequestResult.NotDone, Refusal: Refusal.NotReady } => AttemptFailure.Unavailable,
        ClientProtocol.PutDone { Result: RequestResult.NotDone, Refusal: Refusal.Busy } => AttemptFailure.Busy,
        ClientProtocol.CommandDone { Failure: CommandFailure.Unreachable or CommandFailure.StaleRing } command =>
            FailureOf(command.Result),
        _ => null,
    };

    /// <summary>Returns the reply to a call that gets no further attempt.</summary>
    public static object Failed(ClientCall call) => call.LastReply switch
    {
        ClientProtocol.PutDone { Refusal: Refusal.Busy or Refusal.NotReady } or ClientProtocol.CommandDone => call.LastReply,
        _ => NoQuorum(call.Request, RequestResult.NotDone),
    };

    /// <summary>Turns a refusal into an unknown outcome, because an earlier attempt may have taken effect.</summary>
    public static object AfterUnknown(ClientProtocol.IClientRequest request, object reply) => reply switch
    {
        ClientProtocol.PutDone { Result: RequestResult.NotDone } put => put with { Result = RequestResult.Unknown },
        ClientProtocol.CommandDone { Result: RequestResult.NotDone } command => command with { Result = RequestResult.Unknown },
        _ when request is ClientProtocol.DoRegister { Command: RegisterCommand.Get } => reply,
        ClientProtocol.RegisterDone { Outcome: RegisterOutcome.NotDone notDone } register =>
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
        _ => new ClientProtocol.RegisterDone(
            request.Request,
            result == RequestResult.Unknown
                ? new RegisterOutcome.Unknown(RegisterFailure.NoMajority)
                : new RegisterOutcome.NotDone(RegisterFailure.NoMajority)),
    };

    private static AttemptFailure FailureOf(RequestResult result) =>
        result == RequestResult.Unknown ? AttemptFailure.Interrupted : AttemptFailure.Unavailable;
}
