using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Commands.Transactions;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Listeners.Requests;
using KvStore.Listeners.Runtime;
using KvStore.Node.Calls;
using KvStore.Node.Overload;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Listeners.Keys;

/// <summary>Runs a transaction whose keys are in several partitions, through this node's coordinator. Thread-safe.</summary>
internal sealed class CrossPartitionRunner(KeyValueGateway gateway)
{
    /// <summary>The transaction's three phases each have the request timeout, and the rest is a margin.</summary>
    private const int Timeouts = 4;

    private static readonly Problem RepliesLost = new(
        "UNKNOWN", "the transaction is committed, but some of its replies were lost: read the keys to find out the result");

    private readonly IActorRef _coordinator =
        gateway.Admission is { } gate ? new CountedCoordinator(gateway.Coordinator, gate) : gateway.Coordinator;

    /// <summary>A part that lacks memory aborts the transaction, which runs again once that memory is reserved.</summary>
    public async Task<Outcome<Reply>> Run(
        SplitTransaction transaction, IEnumerable<TransactionPart> parts, int decider, CancellationToken cancelled)
    {
        var run = new TransactionsActor.Run([.. parts], gateway.MaxBudget, decider);
        var (memory, larger, reserved) = (ReplyMemory.Current, ImmutableDictionary<Key, int>.Empty, 0L);
        var common = memory is null ? 0 : Math.Min(gateway.FirstReplyLimit(), gateway.Memory.SmallReplyBytes);
        for (var refusals = 1; ; refusals++)
        {
            var (outcome, lacks) = await Attempt(transaction, run with { ReplyLimitOf = LimitOf }, cancelled);
            memory?.Settle(reserved, isUsed: lacks is null);
            if (lacks is not { } shortage) return outcome;
            // The other parts are often similar, and each would cost another attempt.
            common = Math.Max(common, Math.Min(shortage.NextLimit, CommandLimits.MaxAtomicBytes / run.Parts.Length));
            var key = Key.Create(shortage.Part);
            if (shortage.NextLimit > larger.GetValueOrDefault(key))
                (larger, refusals) = (larger.SetItem(key, shortage.NextLimit), 1);
            if (larger.Values.Sum(bytes => (long)bytes) > gateway.Memory.MaxRequestBytes)
                return Problem.Wrong($"the reply {gateway.Memory.NeedsTooMuch("Nothing was changed")}");
            reserved = run.Parts.Sum(part => (long)LimitOf(part.Key));
            if (!await memory!.Reserve(reserved, refusals, gateway.Time)) return ReplyMemory.Busy;
        }

        int LimitOf(BucketKey part) => Math.Max(common, larger.GetValueOrDefault(part.Key));
    }

    private async Task<(Outcome<Reply> Outcome, ReplyShortage? Lacks)> Attempt(
        SplitTransaction transaction, TransactionsActor.Run run, CancellationToken cancelled)
    {
        TransactionsActor.Ended ended;
        try
        {
            ended = await gateway.Time.Ask<TransactionsActor.Ended>(_coordinator, run, Timeouts * gateway.MaxBudget, cancelled);
        }
        catch (AskTimeoutException)
        {
            return (Problems.OfCommand(answer: null, onlyReads: false), null);
        }

        if (ended.Outcome is TransactionOutcome.Rejected refused && ReplyShortage.In(refused.Reply) is { } shortage)
            return (ReplyMemory.Busy, shortage);
        var outcome = ended.Outcome switch
        {
            null => Problems.OfCommand(new ClientProtocol.Busy(RequestId.None), onlyReads: false),
            TransactionOutcome.Done done => Gather(transaction, done.Replies),
            TransactionOutcome.Rejected rejected => OutcomeOf(RequestResult.Done, CommandFailure.None, rejected.Reply),
            TransactionOutcome.NotDone notDone => OutcomeOf(RequestResult.NotDone, notDone.Reason),
            TransactionOutcome.Unknown { IsCommitted: true } => RepliesLost,
            TransactionOutcome.Unknown => OutcomeOf(RequestResult.Unknown, CommandFailure.TooFewPrimaries),
            _ => throw new UnreachableException(),
        };
        return (outcome, null);
    }

    private static Outcome<Reply> OutcomeOf(RequestResult result, CommandFailure failure, ReadOnlyMemory<byte> reply = default) =>
        Problems.OfCommand(new ClientProtocol.CommandDone(RequestId.None, result, failure, reply), onlyReads: false);

    private static Outcome<Reply> Gather(SplitTransaction transaction, IEnumerable<ReadOnlyMemory<byte>> encoded)
    {
        var replies = new List<Reply.List>();
        foreach (var bytes in encoded)
        {
            if (!ReplyCodec.TryRead(bytes, out var reply)) return RepliesLost;
            // A part that passed its trial run can still reach a limit, if a script depends on the time.
            if (reply is not Reply.List list)
                return new Problem(
                    "UNKNOWN", $"the transaction ran only in part; one partition replied: {(reply as Reply.Error)?.Text}");
            replies.Add(list);
        }

        return transaction.Gather(replies);
    }
}
