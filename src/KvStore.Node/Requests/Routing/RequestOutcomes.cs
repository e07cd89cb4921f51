using KvStore.Core.Calls;
using KvStore.Core.Routing;
using KvStore.Core.StrongCalls;
using KvStore.Node.Calls;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Routing;

/// <summary>
/// Reads the <see cref="RequestOutcome"/> from a reply. Pure.
/// <para>Invariant: an unknown result stays unknown, whatever its reason.</para>
/// </summary>
internal static class RequestOutcomes
{
    /// <param name="reply">Null stands for a timeout.</param>
    public static RequestOutcome Of(object? reply) => reply switch
    {
        null => RequestOutcome.Lost,
        GetDone get => OfRead(get.Result),
        PutDone put => OfPut(put),
        CommandDone command => OfCommand(command),
        StrongKeyDone strong => OfStrongKey(strong.Outcome),
        KeysListed listed => OfRead(listed.Outcome.Result),
        Busy => RequestOutcome.Busy,
        BadRequest { Kind: BadRequestKind.NoBucket } => RequestOutcome.NoBucket,
        BadRequest { IsTemporary: true } => RequestOutcome.Rejected,
        BadRequest => RequestOutcome.Invalid,
        _ => RequestOutcome.Answered,
    };

    private static RequestOutcome OfRead(GetResult result) =>
        result == GetResult.Done ? RequestOutcome.Answered : RequestOutcome.NoQuorum;

    private static RequestOutcome OfPut(PutDone put) => (put.Result, put.Refusal) switch
    {
        (RequestResult.Done, _) => RequestOutcome.Answered,
        (RequestResult.Unknown, Refusal.Unreachable or Refusal.StaleEpoch) => RequestOutcome.Interrupted,
        (RequestResult.Unknown, _) => RequestOutcome.Unconfirmed,
        (_, Refusal.Unreachable) => RequestOutcome.Unreachable,
        (_, Refusal.StaleEpoch) => RequestOutcome.StaleRing,
        (_, Refusal.NotReady) => RequestOutcome.ReplicaNotReady,
        (_, Refusal.Busy) => RequestOutcome.ReplicaBusy,
        (_, Refusal.None) => RequestOutcome.NoQuorum,
        (_, Refusal.TooManySiblings or Refusal.TooLarge or Refusal.ContextFromFuture or Refusal.WrongType) =>
            RequestOutcome.Invalid,
        _ => RequestOutcome.Rejected,
    };

    private static RequestOutcome OfCommand(CommandDone command) => (command.Result, command.Failure) switch
    {
        (RequestResult.Done, _) when ReplyShortage.In(command.Answer) is not null => RequestOutcome.NeedsMemory,
        (RequestResult.Done, _) => RequestOutcome.Answered,
        (RequestResult.Unknown, CommandFailure.Unreachable or CommandFailure.StaleRing) => RequestOutcome.Interrupted,
        (RequestResult.Unknown, CommandFailure.Forgotten) => RequestOutcome.Lost,
        (RequestResult.Unknown, _) => RequestOutcome.Unconfirmed,
        (_, CommandFailure.Unreachable) => RequestOutcome.Unreachable,
        (_, CommandFailure.StaleRing) => RequestOutcome.StaleRing,
        (_, CommandFailure.Contention) => RequestOutcome.Contention,
        (_, CommandFailure.TooFewPrimaries) => RequestOutcome.NoQuorum,
        (_, CommandFailure.TooLarge or CommandFailure.OverBudget) => RequestOutcome.Invalid,
        _ => RequestOutcome.Rejected,
    };

    private static RequestOutcome OfStrongKey(StrongOutcome outcome) => outcome switch
    {
        StrongOutcome.Unknown => RequestOutcome.Unconfirmed,
        StrongOutcome.NotDone { Reason: StrongFailure.StaleRing } => RequestOutcome.StaleRing,
        StrongOutcome.NotDone { Reason: StrongFailure.Contention } => RequestOutcome.Contention,
        StrongOutcome.NotDone { Reason: StrongFailure.NoMajority } => RequestOutcome.NoQuorum,
        StrongOutcome.NotDone => RequestOutcome.Rejected,
        _ => RequestOutcome.Answered,
    };
}
