using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Counting;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>Adds tables to the partition logs. docs/internals/tables.md describes how they work.</summary>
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
        FragmentReports.Continue(tables);
        CatalogueRepair.Of(tables)?.Continue();
    }

    public void Resume(BatchContext batch)
    {
        if (!(batch.Ring.Buckets.Find(TableBucket.Name)?.CreatedAt < batch.Ring.Rewinds.Epoch)) return;
        var tables = TableBatch.Of(batch)!;
        if (batch.Partition == CatalogueRows.Partition) CatalogueRepair.Begin(tables);
        FragmentReports.Begin(tables);
    }

    public void ResumeRestored(BatchContext batch)
    {
        var hadTables = batch.Ring.Buckets.Find(TableBucket.Name)?.CreatedAt < batch.Ring.StrongEpochs.Restored;
        if (hadTables && batch.Partition == CatalogueRows.Partition) CatalogueRepair.BeginWithStreams(TableBatch.Of(batch)!);
    }

    public IEnumerable<(byte[] Key, RowCounts Counts)> Totals(IRowReader rows, BucketRows bucket)
    {
        var keys = new TableRowKeys(bucket);
        foreach (var key in keys.TablesIn(rows).Select(keys.State))
        {
            if (rows.TryGet(key, out var state)) yield return (key, CountsOf(state));
        }
    }

    public RowCounts? CountsIn(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value) =>
        TableRowKeys.IsState(key) ? CountsOf(value) : null;

    /// <summary>Reads only the first field of a <see cref="FragmentState"/>.</summary>
    private static RowCounts CountsOf(ReadOnlyMemory<byte> state)
    {
        var reader = new FieldReader(state);
        var (items, bytes) = TableCounts.ReadTable(ref reader);
        return new RowCounts(Items: items, Bytes: bytes);
    }
}
