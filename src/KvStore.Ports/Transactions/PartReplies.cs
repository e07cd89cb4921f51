using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Ports.Transactions;

/// <summary>The result of a call on a transaction across partitions. Exactly one property is set. Immutable.</summary>
internal sealed record PartReplies
{
    private static readonly Problem RepliesLost = new(
        "UNKNOWN", "the transaction is committed, but some of its replies were lost: read the keys to find out the result");

    /// <summary>The replies of the parts, if all have run.</summary>
    public IReadOnlyList<Reply.List>? Replies { get; init; }

    /// <summary>The reply that a part gave instead of running. Nothing was changed.</summary>
    public Reply? Rejection { get; init; }

    /// <summary>Whether another transaction was in the way. Nothing was changed, and a new attempt may succeed.</summary>
    public bool IsConflict { get; init; }

    public Problem? Problem { get; init; }

    /// <param name="outcome">Null if the node was too busy to begin.</param>
    public static PartReplies Of(TransactionOutcome? outcome) => outcome switch
    {
        null => Failed(Problems.OfCommand(new ClientProtocol.Busy(RequestId.None), onlyReads: false)),
        TransactionOutcome.Done done => Decode(done),
        TransactionOutcome.Rejected rejected => Failed(OutcomeOf(RequestResult.Done, CommandFailure.None, rejected.Reply)),
        TransactionOutcome.NotDone { Reason: CommandFailure.Contention } => new() { IsConflict = true },
        TransactionOutcome.NotDone notDone => Failed(OutcomeOf(RequestResult.NotDone, notDone.Reason)),
        _ => Failed(OutcomeOf(RequestResult.Unknown, CommandFailure.TooFewPrimaries)),
    };

    public static PartReplies Failed(Outcome<Reply> failure) =>
        failure.TryGet(out var reply, out var problem) ? new() { Rejection = reply } : new() { Problem = problem };

    /// <summary>Returns what the client is told if there are no <see cref="Replies"/>.</summary>
    public Outcome<Reply> ToFailure() => Rejection is not null ? Rejection
        : Problem is not null ? Problem
        : OutcomeOf(RequestResult.NotDone, IsConflict ? CommandFailure.Contention : CommandFailure.TooFewPrimaries);

    private static Outcome<Reply> OutcomeOf(RequestResult result, CommandFailure failure, ReadOnlyMemory<byte> reply = default) =>
        Problems.OfCommand(new ClientProtocol.CommandDone(RequestId.None, result, failure, reply), onlyReads: false);

    private static PartReplies Decode(TransactionOutcome.Done done)
    {
        var replies = new List<Reply.List>(done.Replies.Length);
        foreach (var bytes in done.Replies)
        {
            if (!ReplyCodec.TryRead(bytes, out var reply) || reply is not Reply.List list) return Failed(RepliesLost);
            replies.Add(list);
        }

        return new PartReplies { Replies = replies };
    }
}
