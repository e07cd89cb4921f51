using KvStore.Core.Cells;
using KvStore.Core.PartitionLogs;
using KvStore.Tables.Partitions;
using KvStore.Tables.Streams;
using KvStore.Tables.Transactions;

namespace KvStore.Tables.Calls;

/// <summary>Adds tables to the partition logs. docs/concepts/tables.md describes how they work.</summary>
internal sealed class TableLog : ILogExtension
{
    public static readonly TableLog Instance = new();

    public ExtensionRequest? ReadRequest(ref FieldReader reader) => TableCall.Read(ref reader);

    public DeferredChange? ReadChange(ref FieldReader reader) => TableChange.Read(ref reader);

    public void Sweep(BatchContext batch)
    {
        if (TableBatch.Of(batch) is not { } tables) return;
        tables.Replies.Sweep();
        tables.Receipts.Sweep();
        FragmentTask.RunDue(tables);
        new Ledger(tables).Sweep();
        StreamTask.RunDue(tables);
    }
}
