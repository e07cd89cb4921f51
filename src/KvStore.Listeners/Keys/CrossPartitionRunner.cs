using System.Diagnostics;
using Akka.Actor;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Commands.Transactions;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Listeners.Runtime;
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

    public async Task<Outcome<Reply>> Run(
        SplitTransaction transaction, IEnumerable<TransactionPart> parts, int decider, CancellationToken cancelled)
    {
        TransactionsActor.Ended ended;
        try
        {
            ended = await gateway.Time.Ask<TransactionsActor.Ended>(
                _coordinator, new TransactionsActor.Run([.. parts], gateway.MaxBudget, decider),
                Timeouts * gateway.MaxBudget, cancelled);
        }
        catch (AskTimeoutException)
        {
            return Problems.OfCommand(answer: null, onlyReads: false);
        }

        return ended.Outcome switch
        {
            null => Problems.OfCommand(new ClientProtocol.Busy(RequestId.None), onlyReads: false),
            TransactionOutcome.Done done => Gather(transaction, done.Replies),
            TransactionOutcome.Rejected rejected => OutcomeOf(RequestResult.Done, CommandFailure.None, rejected.Reply),
            TransactionOutcome.NotDone notDone => OutcomeOf(RequestResult.NotDone, notDone.Reason),
            TransactionOutcome.Unknown { IsCommitted: true } => RepliesLost,
            TransactionOutcome.Unknown => OutcomeOf(RequestResult.Unknown, CommandFailure.TooFewPrimaries),
            _ => throw new UnreachableException(),
        };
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
