using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Node.Tables;

/// <summary>Puts a batch of items into an existing table. Thread-safe.</summary>
internal sealed class TableImport(TableService tables)
{
    /// <summary>Checks all items, and writes them concurrently.</summary>
    /// <returns>The number of items that were kept instead, and of those among them that equal the given ones.</returns>
    /// <param name="name">The table.</param>
    /// <param name="items">The items, whose keys must differ.</param>
    /// <param name="keepsExisting">Whether an item is written only if the table has none with its key.</param>
    /// <param name="checksIndexes">False accepts an item that does not fit an index, as if it were older than that index.</param>
    /// <param name="isCreating">Whether the table may have the status CREATING.</param>
    /// <exception cref="TableException">The batch may be incomplete, and can be repeated.</exception>
    public async Task<(int Kept, int Equal)> Write(
        string name, IReadOnlyList<Item> items, bool keepsExisting, bool checksIndexes, bool isCreating = false)
    {
        var puts = items.Select(item => PutItemRequest.Of(name, item)).ToList();
        var current = await tables.Check(name, table =>
        {
            var keys = items.Select(item => Convert.ToBase64String(KeyEncoding.OfItem(KeyOf(table, item))));
            if (keys.Distinct().Count() < items.Count) throw TableException.Validation("Two items have the same key");
        }, isCreating);
        var isAbsent = new Expression(Operator.NotExists, new Expression(DocumentPath.Of(current.Key.Partition.Name)));
        var condition = keepsExisting ? new Condition(isAbsent) : null;
        var results = await TableFailures.WhenAllWritten(
            puts.Select(put => tables.WriteItem(
                put with { Condition = condition, ReturnsItemOnFailure = true }, table => KeyOf(table, put.Item),
                isRestore: isCreating)));
        var errors = results.Select(written => written.Result.Error).OfType<TableError>().ToList();
        if (errors.Find(error => error.Type != ErrorType.ConditionalCheckFailed) is { } failure)
            throw new TableException(failure);
        var equal = results.Zip(items, (written, item) => written.Result.Error?.Item?.Bytes.Span.SequenceEqual(item.Bytes.Span));
        return (errors.Count, equal.Count(isEqual => isEqual == true));

        ItemKey KeyOf(TableDefinition table, Item item) =>
            (checksIndexes ? null : table.Key.KeyOf(item)) ?? KeyChecks.CheckItem(table, item);
    }

    /// <summary>Lets clients use a table that was created as <see cref="TableStatus.Creating"/>. Idempotent.</summary>
    public async Task Activate(string name)
    {
        if (await tables.Activate(name) is null) throw new TableException(TableError.TableNotFound);
    }
}
