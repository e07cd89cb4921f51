using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// Runs the scheduled work of a partition's fragments in its sweeps: backfills, expiry and the recovery of transactions. Each
/// fragment with work has one task row, ordered by time, so tables without work cost nothing.
/// </summary>
internal static class FragmentTask
{
    private const int MaxTasks = 16;

    /// <summary>Scheduled work waits while the outbox is larger, so that it neither delays nor throttles clients.</summary>
    private const long MaxOutboxBytes = 2 << 20;

    public static bool HasOutboxRoom(Fragment fragment) =>
        !fragment.Schema!.UsesOutbox || fragment.Tables.Batch.Outbox.Bytes < MaxOutboxBytes;

    public static void RunDue(TableBatch tables)
    {
        var batch = tables.Batch;
        var left = MaxTasks;
        foreach (var row in tables.Rows.Scan(tables.Keys.Tasks).Take(MaxTasks + 1).ToList())
        {
            var (time, table) = tables.Keys.ReadTask(row.Key);
            var isBatchFull = left == 0 || batch.HasReadEnough || batch.Bytes >= batch.Options.BatchBytes;
            if (time > tables.ScheduleTime || isBatchFull)
            {
                batch.SweepAt(time);
                return;
            }
            left--;
            var fragment = tables.FragmentOf(table);
            fragment.Reschedule(time: null);
            SchemaChange.Continue(fragment);
            ItemExpiryIndex.Continue(fragment);
            Intents.Recover(fragment);
        }
    }
}
