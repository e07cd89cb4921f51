using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// After a rewind, reports a partition's fragments for the <see cref="CatalogueRepair"/>, and asks again for the decisions of
/// their locks, because a question or its answer may be lost. It continues in the partition's sweeps.
/// </summary>
internal static class FragmentReports
{
    private const int StepTables = 16;

    public static void Begin(TableBatch tables) => Step(tables, from: 0);

    public static void Continue(TableBatch tables)
    {
        if (tables.Batch.Ring.Rewinds.Count > 0 && tables.Rows.TryGet(tables.Keys.ReportCursor, out var cursor))
            Step(tables, RowKeys.ReadNumber(cursor.ToArray(), 0));
    }

    private static void Step(TableBatch tables, ulong from)
    {
        var batch = tables.Batch;
        var ids = tables.Keys.TablesIn(tables.Rows, from).Take(StepTables + 1).ToList();
        foreach (var fragment in ids.Take(StepTables).Select(tables.FragmentOf))
        {
            TableChange report = fragment.Schema is { } schema
                ? new ReportFragment(batch.Partition, schema)
                : new RequestSchema(fragment.Table, batch.Partition);
            batch.Outbox.Add(CatalogueRows.Partition, report);
            foreach (var part in fragment.State.Prepared) part.AskAt = tables.Now;
            Intents.Recover(fragment);
        }
        if (ids.Count > StepTables)
        {
            tables.Rows.Put(tables.Keys.ReportCursor, RowKeys.BigEndian(ids[^1]));
            batch.SweepAt(tables.ScheduleTime);
            return;
        }
        tables.Rows.Delete(tables.Keys.ReportCursor);
        batch.Outbox.Add(CatalogueRows.Partition, new ReportFragment(batch.Partition, Schema: null));
    }
}
