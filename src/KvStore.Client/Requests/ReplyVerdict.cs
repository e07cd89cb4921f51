using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>The meaning of one node's reply for the request.</summary>
/// <param name="Answer">The reply.</param>
/// <param name="IsFinal">Whether a retry on another node would be pointless.</param>
/// <param name="MayBeApplied">Whether the write may have been applied although it is not reported as done.</param>
internal sealed record ReplyVerdict(IWireMessage Answer, bool IsFinal, bool MayBeApplied)
{
    /// <summary>
    /// Whether the node may have forwarded the write to another node at which it has yet to start. A write with a dot has
    /// started, and a repeat that no node remembers is not run.
    /// </summary>
    public bool MayStillStart =>
        MayBeApplied && !IsFinal && !IsForgotten && Answer is not ClientProtocol.PutDone { Dot: not null };

    /// <summary>Whether a command was repeated, and no node has a record of it.</summary>
    public bool IsForgotten => Answer is ClientProtocol.CommandDone { Failure: CommandFailure.Forgotten };

    public RequestId Request => Answer switch
    {
        ClientProtocol.GetDone get => get.Request,
        ClientProtocol.PutDone put => put.Request,
        ClientProtocol.StrongKeyDone strong => strong.Request,
        ClientProtocol.CommandDone command => command.Request,
        ClientProtocol.BucketChanged bucket => bucket.Request,
        ClientProtocol.KeysListed listed => listed.Request,
        AnnouncementProtocol.Watched watched => watched.Request,
        ClientProtocol.Busy busy => busy.Request,
        ClientProtocol.BadRequest bad => bad.Request,
        ClientProtocol.OtherCluster other => other.Request,
        ClientConnectionProtocol.Expired expired => expired.Request,
        _ => RequestId.None,
    };

    /// <summary>Returns why an attempt was refused, without the claim that nothing has changed, which covers no other.</summary>
    public static string CauseOf(ClientProtocol.BadRequest refusal) =>
        $"{(refusal.IsTemporary ? refusal.Reason : refusal.Text).Split([". ", ";"], StringSplitOptions.None)[0].TrimEnd('.')}.";

    /// <summary>Classifies a message. Returns null if it is not a reply to a request.</summary>
    public static ReplyVerdict? Of(IWireMessage answer) => answer switch
    {
        ClientProtocol.GetDone get => new ReplyVerdict(get, get.Result == GetResult.Done, MayBeApplied: false),
        ClientProtocol.PutDone put => new ReplyVerdict(put, IsFinalWrite(put), put.Result == RequestResult.Unknown),
        ClientProtocol.StrongKeyDone strong => new ReplyVerdict(
            strong, IsFinalChange(strong.Outcome), strong.Outcome is StrongOutcome.Unknown),
        ClientProtocol.CommandDone command => new ReplyVerdict(
            command,
            command is { Result: RequestResult.Done } or { Failure: CommandFailure.TooLarge or CommandFailure.OverBudget },
            command.Result == RequestResult.Unknown),
        ClientProtocol.BucketChanged bucket => new ReplyVerdict(
            bucket, IsFinal: true, bucket.Outcome == ClientProtocol.BucketOutcome.Unknown),
        ClientProtocol.KeysListed listed => new ReplyVerdict(listed, IsFinal: true, MayBeApplied: false),
        AnnouncementProtocol.Watched watched => new ReplyVerdict(watched, IsFinal: true, MayBeApplied: false),
        ClientProtocol.Busy busy => new ReplyVerdict(busy, IsFinal: false, MayBeApplied: false),
        ClientConnectionProtocol.Expired expired => new ReplyVerdict(expired, IsFinal: false, MayBeApplied: false),
        ClientProtocol.OtherCluster other => new ReplyVerdict(other, IsFinal: false, MayBeApplied: false),
        ClientProtocol.BadRequest bad => new ReplyVerdict(bad, IsFinal: !bad.IsTemporary, MayBeApplied: false),
        _ => null,
    };

    /// <summary>
    /// Returns whether an outcome is final. <c>TooManyChangesSince</c> is: no node can still tell whether the change was made, so
    /// a retry could apply it twice.
    /// </summary>
    private static bool IsFinalChange(StrongOutcome outcome) => outcome is StrongOutcome.Done or StrongOutcome.Mismatch
        or StrongOutcome.Unknown { Reason: StrongFailure.TooManyChangesSince };

    private static bool IsFinalWrite(ClientProtocol.PutDone put) => put.Result == RequestResult.Done
        || (put is { Result: RequestResult.NotDone, Reason: PutReason.Refused }
            && put.Refusal is Refusal.TooManySiblings or Refusal.TooLarge or Refusal.ContextFromFuture);
}
