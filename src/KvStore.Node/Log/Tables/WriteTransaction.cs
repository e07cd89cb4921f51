using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.Node.Tables;

/// <summary>
/// Coordinates the two phases of one TransactWriteItems. The part of the first action decides, after all others have prepared.
/// This node stores nothing: if it fails, the partitions finish the transaction among themselves. Used for one request.
/// <para>Invariants: (1) it releases locks only if the attempt is certain not to commit; (2) it does not report that nothing was
/// changed before the decider has found that no earlier request with the token has committed, and none can.</para>
/// </summary>
internal sealed class WriteTransaction(
    ITableSender sender, TransactionRouter router, IReadOnlyList<ItemWrite> actions, RequestToken? token)
{
    /// <summary>The time for calls on which the outcome does not depend.</summary>
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(1);

    private List<FragmentActions> _parts = [];
    private TransactionId _id;

    private IEnumerable<FragmentActions> Others => _parts.Skip(1);

    public async Task<ConsumedCapacity?[]> Run(bool waitsForIndexes)
    {
        if (actions.Sum(action => action.Item.Size) > ItemLimits.TransactionBytes) throw TableFailures.TransactionTooLarge();
        try
        {
            return await RunAttempts(waitsForIndexes);
        }
        catch (TableException refusal) when (token is not null && Version7.CancelsTokens(sender.Level) && IsFinal(refusal))
        {
            if (await CancelEarlierRequests(token) == CallOutcome.Repeated) return CapacityOfRepeat();
            throw;
        }
    }

    /// <summary>Whether an error tells the client that the transaction with this token is not applied.</summary>
    private static bool IsFinal(TableException refusal) => refusal.Error.Type
        is not (ErrorType.InternalServerError or ErrorType.TransactionInProgress or ErrorType.IdempotentParameterMismatch);

    private async Task<ConsumedCapacity?[]> RunAttempts(bool waitsForIndexes)
    {
        // All attempts have the time of arrival, so that a cancellation also stops those that begin after it.
        var arrivedAt = sender.NewTransactionId().StartedAt;
        for (var attempts = 1; ; attempts++)
        {
            _parts = await Split();
            _id = sender.NewTransactionId() with { StartedAt = arrivedAt };
            // The claim's vote is the last, so that the others are in the order of the parts.
            var prepared = await Task.WhenAll([.. Others.Select(Prepare), Claim()]);
            Vote[] votes = [await Decide(prepared), .. prepared];
            if (votes[0].Outcome == CallOutcome.Done)
            {
                if (waitsForIndexes) await Task.WhenAll(_parts.Where(part => part.Table.UsesOutbox).Select(AwaitDeliveries));
                return [.. ResultsOf(votes).Select(result => result.Capacity?.InTransaction(isRead: false))];
            }
            await Task.WhenAll(Others.Where((_, i) => prepared[i] is { IsYes: true } or { Failure: not null }).Select(Release));
            if (votes[0].Outcome == CallOutcome.Repeated) return CapacityOfRepeat();
            if (RefusalOf(votes) is { } refusal) throw refusal;
            if (!await sender.Pause(attempts, router.Deadline)) throw TableFailures.TimedOut();
        }
    }

    /// <summary>A request with this token that the client has abandoned must not commit after the refusal.</summary>
    private async Task<CallOutcome> CancelEarlierRequests(RequestToken used)
    {
        try
        {
            var decider = _parts is [var first, ..] ? first.Partition : await router.PartitionOf(actions[0]);
            if (decider is not { } partition) return CallOutcome.Done;
            var call = new CancelToken(used, sender.NewTransactionId().StartedAt);
            return (await sender.Send(partition, call, sender.NewDeadline())).Outcome;
        }
        catch (TableException)
        {
            throw TableFailures.UnknownTransaction();
        }
    }

    private static async Task<Vote> Ask(Func<Task<CallReply>> send)
    {
        try
        {
            var reply = await send();
            return new Vote(reply.Outcome, reply.Bytes.Length > 1 ? reply.Read(PartResult.Read) : null);
        }
        catch (TableException failure)
        {
            return new Vote(Outcome: null, Result: null) { Failure = failure };
        }
    }

    private async Task<List<FragmentActions>> Split()
    {
        try
        {
            return await router.Split([.. actions.Select(one => one.TableName)], (one, table) => actions[one].Check(table));
        }
        catch (TableException failure) when (token is not null && failure.Error.Type == ErrorType.Throttling)
        {
            throw TableFailures.UnknownTransaction();
        }
    }

    private PartActions ActionsOf(FragmentActions part) => new(
        part.Table.Id, part.Table.SchemaVersion, _id, token?.Tag ?? 0, [.. part.Actions.Select(one => (one, actions[one]))]);

    private Task<Vote> Prepare(FragmentActions part) =>
        Ask(() => router.Send(part, new PrepareItems(ActionsOf(part), _parts[0].Partition), router.Deadline));

    private Task<Vote> Claim() => token is null
        ? Task.FromResult(new Vote(CallOutcome.Done, Result: null))
        : Ask(() => sender.Send(token.Place.PartitionOf(sender.PartitionCount), new ClaimToken(token), router.Deadline));

    /// <summary>The decider is asked even if it must not commit, for its own reasons and for an earlier commit.</summary>
    private async Task<Vote> Decide(Vote[] prepared)
    {
        var mayCommit = Array.TrueForAll(prepared, vote => vote.IsYes);
        var call = new DecideTransaction(
            ActionsOf(_parts[0]), token,
            [.. Others.SelectMany(part => part.Actions, (part, one) => (one, part.Table.Id, part.Partition))],
            mayCommit ? prepared.Sum(vote => vote.Result?.Bytes ?? 0) : null);
        var decision = await Ask(() => router.Send(_parts[0], call, sender.NewDeadline()));
        return mayCommit && decision.Failure?.Error.Type == ErrorType.InternalServerError
            ? throw TableFailures.UnknownTransaction()
            : decision;
    }

    /// <summary>Returns null if another attempt, with newer definitions, may succeed.</summary>
    private TableException? RefusalOf(Vote[] votes)
    {
        if (Has(CallOutcome.TokenMismatch)) return TableFailures.TokenMismatch();
        if (token is not null && votes[0].Failure is { Error.Type: not ErrorType.Validation })
            return TableFailures.UnknownTransaction();
        if (Has(CallOutcome.InProgress)) return TableFailures.InProgress();
        // A call with an unknown outcome has at most taken locks.
        if (Array.Find(votes, vote => vote.Failure is not null)?.Failure is { } failure)
            return failure.Error.Type == ErrorType.InternalServerError ? TableFailures.TimedOut() : failure;
        if (Has(CallOutcome.Aborted)) return TableFailures.Aborted();
        if (Has(CallOutcome.Outdated)) return null;
        if (Has(CallOutcome.OutboxFull)) return TableFailures.OutboxFull();
        if (Has(CallOutcome.TooManyLocks)) return TableFailures.TooManyLocks();
        return Has(CallOutcome.TooLarge)
            ? TableFailures.TransactionTooLarge()
            : new TableException(TableError.Canceled([.. ResultsOf(votes).Select(result => result.Error)]));

        bool Has(CallOutcome outcome) => Array.Exists(votes, vote => vote.Outcome == outcome);
    }

    private IEnumerable<ItemWriteResult> ResultsOf(Vote[] votes) =>
        FragmentActions.InOrder(_parts, part => votes[part].Result!.Results);

    /// <summary>DynamoDB charges a repeat as a read of the items. Their sizes are not known here, so it is the minimum.</summary>
    private ConsumedCapacity?[] CapacityOfRepeat() =>
    [
        .. actions.Select(action =>
            action.Capacity == CapacityDetail.None
                ? null
                : ConsumedCapacity.OfRead(null, isConsistent: true).InTransaction(isRead: true)),
    ];

    private Task Release(FragmentActions part) => TrySend(part.Partition, new AbortItems(part.Table.Id, _id));

    private Task AwaitDeliveries(FragmentActions part) => TrySend(part.Partition, new AwaitDeliveries());

    /// <summary>If it fails, the partition recovers its locks and delivers its outbox without this node.</summary>
    private async Task TrySend(PartitionId partition, TableCall call) =>
        await Ask(() => sender.Send(partition, call, sender.Now + CleanupTimeout));

    /// <summary>A partition's reply, or the failure to get one.</summary>
    private sealed record Vote(CallOutcome? Outcome, PartResult? Result)
    {
        public TableException? Failure { get; init; }

        public bool IsYes => Outcome == CallOutcome.Done && Result?.HasError != true;
    }
}
