using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>From the decider: applies one action. With its indexes, a whole transaction might not fit into a batch.</summary>
internal sealed record CommitIntent(ulong Table, TransactionId Transaction, int Action) : TableChange
{
    protected override void Apply(TableBatch tables)
    {
        Intents.WarnIfSplit(tables.FragmentOf(Table), Transaction, isCommitted: true);
        Intents.Commit(tables.FragmentOf(Table), Transaction, Action);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        Transaction.Write(fields);
        fields.Count(Action);
    }
}

/// <summary>
/// To the decider: a fragment has waited too long. The decider need not know whether it has committed the transaction. If it has,
/// the commits precede the release in its outbox, and leave nothing to release.
/// </summary>
internal sealed record AskDecision(ulong Table, TransactionId Transaction, PartitionId Partition) : TableChange
{
    protected override void Apply(TableBatch tables)
    {
        new Ledger(tables).Abort(Transaction);
        tables.Batch.Outbox.Add(Partition, new ReleaseIntents(Table, Transaction));
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        Transaction.Write(fields);
        fields.Count(Partition.Value);
    }
}

/// <summary>From the decider: the answer to <see cref="AskDecision"/>.</summary>
internal sealed record ReleaseIntents(ulong Table, TransactionId Transaction) : TableChange
{
    protected override void Apply(TableBatch tables)
    {
        Intents.WarnIfSplit(tables.FragmentOf(Table), Transaction, isCommitted: false);
        Intents.Release(tables.FragmentOf(Table), Transaction);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        Transaction.Write(fields);
    }
}
