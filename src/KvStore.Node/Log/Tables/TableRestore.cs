using KvStore.Core.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Node.Tables;

/// <summary>Writes the tables of a backup. Their items are ordinary writes, which also build the indexes. Thread-safe.</summary>
internal sealed class TableRestore(TableService tables)
{
    public async Task<bool> HasTables() => (await tables.ListTables(after: null, limit: 1)).Names.Count > 0;

    /// <summary>Returns null if the table does not exist, or is being deleted.</summary>
    public async Task<long?> CreationTimeOf(string table) =>
        await tables.FindTable(table) is { Status: not TableStatus.Deleting } found ? found.CreatedAt : null;

    /// <summary>Returns the outcome for each item.</summary>
    /// <exception cref="TableException">The batch may be incomplete, and can be repeated.</exception>
    public async Task<RestoreOutcome[]> Write(ItemBatch batch)
    {
        var saved = batch.Table;
        if (batch.Mode == ItemBatchMode.Finish)
        {
            await Finish(saved.Name);
            return [];
        }

        // While a table of that name is being deleted, the creation fails and the batch is repeated.
        if (await tables.FindTable(saved.Name) is { Status: not TableStatus.Deleting } existing) CheckKey(existing, saved);
        else if (batch.Mode != ItemBatchMode.Check) await tables.CreateTable(saved);
        return batch.Mode == ItemBatchMode.Check
            ? []
            : await TableFailures.WhenAllWritten(batch.Items.Select(item => Write(batch, item)));
    }

    private async Task Finish(string name)
    {
        var table = await tables.FindTable(name);
        if (table is null or { Status: TableStatus.Deleting })
            throw TableException.Validation($"table '{name}' was deleted while it was restored. Restore it again.");
        if (table.Status == TableStatus.Creating) await tables.Activate(name);
    }

    private static void CheckKey(TableDefinition existing, TableDefinition saved)
    {
        if (existing.Key == saved.Key) return;
        throw TableException.Validation(
            $"table '{saved.Name}' has another key in the cluster than in the backup, and was not changed. Delete it first.");
    }

    /// <summary>Only the table's key is checked, because an item that is older than an index need not fit that index.</summary>
    private async Task<RestoreOutcome> Write(ItemBatch batch, Item item)
    {
        var saved = batch.Table;
        var isAbsent = new Expression(Operator.NotExists, new Expression(DocumentPath.Of(saved.Key.Partition.Name)));
        var put = new PutItemRequest(saved.Name, item);
        var (result, _) = await tables.WriteItem(put with { Condition = new Condition(isAbsent) }, KeyIn, isRestore: true);
        if (result.Error is null) return RestoreOutcome.Restored;
        if (batch.Mode == ItemBatchMode.Keep) return RestoreOutcome.Kept;
        await tables.WriteItem(put, KeyIn, isRestore: true);
        return RestoreOutcome.Replaced;

        ItemKey KeyIn(TableDefinition table)
        {
            CheckKey(table, saved);
            return table.Key.KeyOf(item)!.Value;
        }
    }
}
