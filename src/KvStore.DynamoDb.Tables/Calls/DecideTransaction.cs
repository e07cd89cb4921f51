using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>
/// The second phase of a transaction, in the fragment of its first action. To commit, it applies its own actions and puts the
/// commits of the others into the outbox. The reply waits until they are applied, so other reads can ignore intents. It is a
/// <see cref="PartResult"/>, which also follows <see cref="CallOutcome.Conflict"/> if the transaction is not committed.
/// </summary>
/// <param name="Own">The actions in this fragment.</param>
/// <param name="Token">Null if it has no token.</param>
/// <param name="Others">The actions in other fragments.</param>
/// <param name="PreparedBytes">The size of their items; null unless all are prepared.</param>
internal sealed record DecideTransaction(
    PartActions Own, RequestToken? Token, IReadOnlyList<(int Action, ulong Table, PartitionId Partition)> Others,
    long? PreparedBytes) : RecordedCall
{
    public override bool MayStoreValue => PreparedBytes is not null && Own.MayStoreValue;

    public static DecideTransaction ReadFields(ref FieldReader reader) => new(
        PartActions.Read(ref reader), reader.Flag() ? RequestToken.Read(ref reader) : null,
        reader.List(static (ref FieldReader other) => (other.Action(), other.Number(), other.Partition())),
        reader.Flag() ? reader.Count() : null);

    protected override LogResult Change(TableBatch tables)
    {
        var ledger = new Ledger(tables);
        var fragment = tables.FragmentOf(Own.Table);
        if (Token is not null && ledger.IsCommitted(Token)) return Reply(CallOutcome.Repeated);
        if (Token is not null && ledger.IsCanceled(Token, Own.Transaction)) return Reply(CallOutcome.Aborted);
        if (Own.Evaluate(fragment, out var result, out var actions) is { } refusal) return Reply(refusal);
        if (PreparedBytes is null || result.HasError) return Reply(tables, CallOutcome.Conflict, result);
        if (PreparedBytes + result.Bytes > ItemLimits.TransactionBytes) return Reply(CallOutcome.TooLarge);
        if (Others.Count > 0 && ledger.IsAborted(Own.Transaction)) return Reply(CallOutcome.Aborted);

        if (Token is not null) ledger.Commit(Token);
        Apply(fragment, actions);
        foreach (var (action, table, partition) in Others)
            tables.Batch.Outbox.Add(partition, new CommitIntent(table, Own.Transaction, action));
        return Reply(tables, CallOutcome.Done, result);
    }

    /// <summary>
    /// A refused repeat waits too. If a clock step has expired the reply of its commit, the coordinator's release must not
    /// overtake that commit.
    /// </summary>
    protected override ReplyHold? HoldOf(TableBatch tables, CallOutcome outcome, in CallIdentity call) =>
        outcome is CallOutcome.Done or CallOutcome.Repeated || (call.MayHaveRun && PreparedBytes is not null)
            ? tables.UntilApplied(Others.Select(other => other.Partition).Append(tables.Batch.Partition))
            : null;

    protected override void WriteFields(FieldBuffer fields)
    {
        Own.Write(fields);
        fields.Flag(Token is not null);
        Token?.Write(fields);
        fields.Count(Others.Count);
        foreach (var (action, table, partition) in Others)
        {
            fields.Count(action);
            fields.Number(table);
            fields.Count(partition.Value);
        }
        fields.Flag(PreparedBytes is not null);
        if (PreparedBytes is { } bytes) fields.Count(bytes);
    }

    /// <summary>Actions that do not fit into the batch are committed like those of other fragments.</summary>
    private void Apply(Fragment fragment, List<EvaluatedAction> actions)
    {
        var batch = fragment.Tables.Batch;
        var rest = new List<EvaluatedAction>();
        foreach (var action in actions)
        {
            if (batch.Bytes < batch.Options.BatchBytes) fragment.Replace(action.Position, action.Before, action.After);
            else rest.Add(action);
        }
        if (rest.Count == 0) return;
        Intents.Prepare(fragment, new FragmentLocks(Own.Transaction, batch.Partition, Own.TokenTag), rest);
        foreach (var action in rest)
            batch.Outbox.Add(batch.Partition, new CommitIntent(Own.Table, Own.Transaction, action.Number));
    }
}
