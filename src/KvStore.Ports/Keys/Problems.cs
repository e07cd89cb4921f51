using System.Diagnostics;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.StrongCalls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Ports.Keys;

/// <summary>Converts a coordinator's refusals and failures to errors for clients.</summary>
internal static class Problems
{
    private static readonly Problem Busy =
        new("BUSY", "this node has too many requests in flight; nothing was done, try again or use another node");

    private const string NoAnswer = "no answer in time";

    /// <summary>Returns the problem of a failed read. A null reply means a timeout.</summary>
    public static Problem OfRead(IWireMessage? answer) => answer switch
    {
        null => new Problem("TRYAGAIN", $"{NoAnswer}; the key could not be read"),
        ClientProtocol.GetDone done =>
            new Problem("TRYAGAIN", $"too few replicas answered ({done.Tally}); the key could not be read"),
        _ => Common(answer),
    };

    /// <summary>Returns the problem of a write, or null if it was applied.</summary>
    /// <param name="answer">The coordinator's reply; null for a timeout.</param>
    /// <param name="isRepeatable">Whether the write is idempotent.</param>
    public static Problem? OfWrite(IWireMessage? answer, bool isRepeatable) => answer switch
    {
        null => new Problem("UNKNOWN", $"{NoAnswer}; {PerhapsApplied(isRepeatable)}"),
        ClientProtocol.PutDone { Result: RequestResult.Done } => null,
        ClientProtocol.PutDone { Result: RequestResult.NotDone } done => NotApplied(done),
        ClientProtocol.PutDone done => new Problem("UNKNOWN", $"{Why(done)} ({done.Tally}); {PerhapsApplied(isRepeatable)}"),
        _ => Common(answer),
    };

    /// <summary>Returns the problem of an operation on a strong key, or null if it succeeded.</summary>
    public static Problem? OfStrong(IWireMessage? answer) => answer switch
    {
        null => new Problem("UNKNOWN", $"{NoAnswer}; a change may or may not be applied: read the key to find out"),
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Done } => null,
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.NotDone not } =>
            new Problem("TRYAGAIN", $"{Why(not.Reason)}; nothing was changed"),
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Unknown unknown } => new Problem(
            "UNKNOWN", $"{Why(unknown.Reason)}; the change may or may not be applied: read the key to find out"),
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Mismatch } => new Problem(
            "MISMATCH", "the key is not what was expected; nothing was changed, read it and decide again"),
        _ => Common(answer),
    };

    /// <summary>Returns the reply of a command that ran on its leader, or its problem. A null reply means a timeout.</summary>
    public static Outcome<Reply> OfCommand(IWireMessage? answer, bool onlyReads) => answer switch
    {
        null or ClientProtocol.CommandDone { Result: RequestResult.Unknown } when onlyReads => OfRead(null),
        null => new Problem("UNKNOWN", $"{NoAnswer}; the command may or may not have been done: read the key to find out"),
        ClientProtocol.CommandDone { Result: RequestResult.Done, Answer.IsEmpty: true } => new Problem(
            "UNKNOWN", "the command was done, but its reply was lost: read the key to find out"),
        ClientProtocol.CommandDone { Result: RequestResult.Done } done => ReplyCodec.TryRead(done.Answer, out var decoded)
            ? decoded
            : new Problem("UNKNOWN", "the command was done, but this node cannot decode its reply: read the key to find out"),
        ClientProtocol.CommandDone { Result: RequestResult.NotDone, Failure: CommandFailure.TooLarge } => Problem.Wrong(
            "the key with all its siblings would be too large; nothing was changed. "
            + "Read it (KV.GET), merge, and write with that context."),
        ClientProtocol.CommandDone { Result: RequestResult.NotDone, Failure: CommandFailure.OverBudget } => Problem.Wrong(
            $"{Why(CommandFailure.OverBudget)}; nothing was changed. Name fewer keys or members at a time. "
            + "Copy a larger object in parts."),
        ClientProtocol.CommandDone { Result: RequestResult.NotDone } not =>
            new Problem("TRYAGAIN", $"{Why(not.Failure)}; nothing was changed, try again"),
        ClientProtocol.CommandDone unknown => new Problem(
            "UNKNOWN", $"{Why(unknown.Failure)}; the command may or may not have been done: read the key to find out"),
        _ => Common(answer),
    };

    /// <summary>Returns the problem of a failed listing. A null reply means a timeout.</summary>
    public static Problem OfListing(IWireMessage? answer) => answer switch
    {
        null => new Problem("TRYAGAIN", $"{NoAnswer}; the keys were not listed"),
        ClientProtocol.KeysListed => new Problem(
            "TRYAGAIN",
            "too few replicas of some partitions can list their keys, or a transaction has not finished; nothing was listed, "
            + "try again"),
        _ => Common(answer),
    };

    public static Problem OfRefusal(ClientProtocol.BadRequest refusal) =>
        refusal.IsTemporary ? new Problem("TRYAGAIN", refusal.Reason)
        : refusal.Kind == BadRequestKind.Full ? new Problem(BadRequestCodec.FullCode, BadRequestCodec.FullWords + refusal.Reason)
        : Problem.Wrong(refusal.Text);

    private static Problem Common(IWireMessage answer) => answer switch
    {
        ClientProtocol.Busy => Busy,
        ClientProtocol.BadRequest { IsWrongType: true } wrong => Problem.NoValue(wrong.Mismatch?.Type),
        ClientProtocol.BadRequest bad => OfRefusal(bad),
        _ => throw new UnreachableException($"{answer.GetType().Name} is not a reply to a listener's request."),
    };

    private static string PerhapsApplied(bool isRepeatable) => isRepeatable
        ? "the write may or may not be applied, writing it again is safe"
        : "the write may or may not be applied: read the key to find out";

    private static Problem NotApplied(ClientProtocol.PutDone done) => done.Refusal switch
    {
        Refusal.TooManySiblings => Problem.Wrong(
            "the key has the maximum number of siblings; the write was not applied. "
            + "Read it (KV.GET), merge, and write with that context."),
        Refusal.TooLarge => Problem.Wrong(
            "the key with all its siblings would be too large; the write was not applied. "
            + "Read it (KV.GET), merge, and write with that context."),
        Refusal.ContextFromFuture => Problem.Wrong(
            "the causal context refers to writes that never happened; the write was not applied. "
            + "Read the key again and use the returned context."),
        _ => new Problem("TRYAGAIN", $"{Why(done)}; the write was not applied, try again"),
    };

    private static string Why(ClientProtocol.PutDone done) => done.Reason switch
    {
        PutReason.QuorumImpossible when done.Refusal is not (Refusal.None or Refusal.Unreachable) =>
            $"too few replicas accepted the write ({done.Refusal})",
        PutReason.QuorumImpossible => "too few replicas can be reached",
        PutReason.Timeout => "too few replicas acknowledged in time",
        PutReason.Refused => $"the coordinating replica refused ({done.Refusal})",
        _ => throw new UnreachableException(),
    };

    public static string Why(CommandFailure reason) => reason switch
    {
        CommandFailure.TooFewPrimaries => "too few of the key's primaries can be reached, have disk space, or answered in time",
        CommandFailure.Contention => "other requests have delayed this one until its deadline",
        CommandFailure.StaleRing => "the ring has just changed",
        CommandFailure.Unreachable => "the node that was to run the command can't be reached",
        CommandFailure.TooLarge => "the key with all its siblings would be too large",
        CommandFailure.OverBudget =>
            $"an atomic operation can read at most {BatchLimits.MaxRead} bytes of values and write "
            + $"{BatchLimits.MaxWrittenBytes}",
        CommandFailure.Forgotten =>
            "the command was repeated after a timeout or a change of leader, and no node could tell what had become of it",
        _ => throw new UnreachableException(),
    };

    private static string Why(StrongFailure reason) => reason switch
    {
        StrongFailure.NoMajority => "no majority of the key's replicas answered in time",
        StrongFailure.Contention => "other requests have delayed this one until its deadline",
        StrongFailure.StaleRing => "the ring has just changed",
        StrongFailure.TooManyChangesSince => "the key has had too many changes to tell whether the first try was one of them",
        _ => throw new UnreachableException(),
    };
}
