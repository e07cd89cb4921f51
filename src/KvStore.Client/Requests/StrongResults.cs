using System.Diagnostics;
using KvStore.Core.Objects;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>Converts the last reply for a strong key into the application's result. Pure.</summary>
internal static class StrongResults
{
    public static StrongResult Of(ReplyVerdict? last, bool isRead, bool mayBeApplied, int attempts) => last?.Answer switch
    {
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Done done } => new StrongResult
        {
            Status = StrongStatus.Done,
            Data = done.Value.Data,
            Version = done.Version,
            Attempts = attempts,
        },
        // After an attempt without a reply, a mismatch may be caused by that attempt's own change, or by later ones.
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Mismatch mismatch } when !mayBeApplied => new StrongResult
        {
            Status = StrongStatus.Mismatch,
            Data = mismatch.Value.Data,
            Version = mismatch.Value.Version,
            Attempts = attempts,
            Problem = $"The key has version {mismatch.Value.Version}. Nothing was changed; decide again.",
        },
        ClientProtocol.BadRequest { IsWrongType: true } wrong when isRead || !mayBeApplied => new StrongResult
        {
            Status = StrongStatus.WrongType,
            Attempts = attempts,
            Problem = ObjectTypes.NoValue(wrong.Mismatch?.Type),
        },
        ClientProtocol.BadRequest { Kind: BadRequestKind.Denied } bad when isRead || !mayBeApplied =>
            new StrongResult { Status = StrongStatus.NotDone, Attempts = attempts, Problem = bad.Text },
        var answer => new StrongResult
        {
            Status = mayBeApplied && !isRead ? StrongStatus.Unknown : StrongStatus.NotDone,
            Attempts = attempts,
            Problem = $"{Why(answer, mayBeApplied && !isRead)} {After(isRead, mayBeApplied)}",
        },
    };

    public static StrongResult Busy() => new()
    {
        Status = StrongStatus.NotDone,
        Problem = "This client has too many requests in flight (MaxInFlight). Nothing was sent. Try again a little later.",
    };

    private static string After(bool isRead, bool mayBeApplied) => isRead
        ? "The state of the key is unknown. Try again."
        : mayBeApplied ? "The change may have been applied. Read the key to find out." : "Nothing was changed.";

    private static string Why(IWireMessage? answer, bool mayBeApplied) => answer switch
    {
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.NotDone not } => Why(not.Reason),
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Unknown unknown } => Why(unknown.Reason),
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Mismatch mismatch } =>
            $"The key has version {mismatch.Value.Version}, and an earlier attempt got no reply.",
        ClientProtocol.Busy => "The nodes have too many requests. Try again a little later.",
        ClientProtocol.BadRequest { IsWrongType: true } => "The key holds another type, and an earlier attempt got no reply.",
        ClientProtocol.BadRequest bad => mayBeApplied ? ReplyVerdict.CauseOf(bad) : bad.Text,
        _ => NoReply.Text,
    };

    private static string Why(StrongFailure reason) => reason switch
    {
        StrongFailure.NoMajority => "No majority of the key's replicas answered in time.",
        StrongFailure.Contention => "Competing requests for the key interrupted this one until the deadline.",
        StrongFailure.StaleRing => "The ring has just changed.",
        StrongFailure.TooManyChangesSince =>
            "The key has had too many changes to tell whether an earlier attempt was one of them.",
        _ => throw new UnreachableException(),
    };
}
