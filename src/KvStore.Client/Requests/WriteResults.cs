using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Objects;
using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>Converts a write's last reply into the application's result. Pure.</summary>
internal static class WriteResults
{
    public static WriteResult Of(ReplyVerdict? last, bool mayBeApplied, bool isRepeatable, int attempts)
    {
        if (last?.Answer is ClientProtocol.PutDone { Result: RequestResult.Done } done)
        {
            return new WriteResult
            {
                Status = WriteStatus.Done,
                Context = CausalToken.FromBytes(done.Context),
                Tally = done.Tally,
                Attempts = attempts,
            };
        }
        if (!mayBeApplied && last?.Answer is ClientProtocol.BadRequest { IsWrongType: true } wrong)
            return new WriteResult
            {
                Status = WriteStatus.WrongType,
                Attempts = attempts,
                Problem = ObjectTypes.NoValue(wrong.Mismatch?.Type),
            };
        var why = Why(last?.Answer, mayBeApplied);
        return new WriteResult
        {
            Status = mayBeApplied ? WriteStatus.Unknown : WriteStatus.NotDone,
            Tally = (last?.Answer as ClientProtocol.PutDone)?.Tally ?? default,
            Attempts = attempts,
            Problem = !mayBeApplied ? DenialText.IsDenial(why) ? why : $"{why} Nothing was written."
                : isRepeatable ? $"{why} The write may have been applied. Writing it again is safe."
                : $"{why} The write may have been applied. Read the key to find out.",
        };
    }

    public static WriteResult Busy() => new()
    {
        Status = WriteStatus.NotDone,
        Problem = "This client has too many requests in flight (MaxInFlight). Nothing was sent. Try again a little later.",
    };

    private static string Why(IWireMessage? answer, bool mayBeApplied) => answer switch
    {
        ClientProtocol.PutDone { Reason: PutReason.Refused } put => put.Refusal switch
        {
            Refusal.TooManySiblings => "The key has too many siblings. Read it, merge them, and write with the context.",
            Refusal.TooLarge => "The value with all its siblings is too large.",
            Refusal.ContextFromFuture =>
                "The context is from another history of this data, such as before a restore. Read the key again.",
            var refusal => $"The coordinating replica refused ({refusal}).",
        },
        ClientProtocol.PutDone { Reason: PutReason.QuorumImpossible } put => $"Too few replicas can be reached ({put.Tally}).",
        ClientProtocol.PutDone put => $"Too few replicas answered in time ({put.Tally}).",
        ClientProtocol.Busy => "The nodes have too many requests. Try again a little later.",
        ClientProtocol.BadRequest { IsWrongType: true } => "The key holds another type, and an earlier attempt got no reply.",
        ClientProtocol.BadRequest bad => mayBeApplied ? ReplyVerdict.CauseOf(bad) : bad.Text,
        _ => NoReply.Text,
    };
}
