using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Node.Tables;

/// <summary>
/// The cluster's DynamoDB tables, as one node serves them. Thread-safe.
/// <para>Every method ends in bounded time, and fails with a <see cref="TableException"/>. After
/// <see cref="ErrorType.InternalServerError"/> the outcome of a write is unknown; after any other error nothing has changed. An
/// item request on a missing table fails with <see cref="TableError.TableNotFound"/>.</para>
/// <para>Of the writes with one invocation, which are an SDK's attempts, one is applied and all get its result.</para>
/// </summary>
internal interface ITableService
{
    TableStreams Streams { get; }

    /// <summary>
    /// Creates a table, which is active at once. The ids, versions, statuses and the time of creation are assigned here.
    /// </summary>
    Task<TableDefinition> CreateTable(TableDefinition table, RequestToken? invocation = null);

    /// <summary>Returns the current definition, also of a table that is being deleted; null if there is no such table.</summary>
    Task<TableDefinition?> FindTable(string name);

    /// <summary>Counts the items of a table and its indexes. Partitions that do not reply within a second are left out.</summary>
    Task<TableCounts> CountItems(TableDefinition table);

    /// <summary>
    /// Estimates the distinct collections of written items; none if the table has no local index. It does not fail, because an
    /// error would deny the write.
    /// </summary>
    Task<ItemCollection[]> EstimateCollections(string name, IEnumerable<Item> items);

    /// <summary>Returns the first names after the given one, in order, and whether more follow.</summary>
    Task<(IReadOnlyList<string> Names, bool HasMore)> ListTables(string? after, int limit);

    /// <summary>
    /// Changes a definition atomically, and returns it as of the change; null if there is no such table. A table that is being
    /// deleted is in use. The reply waits briefly for the backfill or the removal of an index.
    /// </summary>
    /// <param name="name">The table.</param>
    /// <param name="change">Returns the new definition, or throws. It runs again if the table has changed meanwhile. It adds a
    /// global index with the id 0, and deletes one by leaving it out or by setting its status. It adds a stream in the same way.
    /// </param>
    /// <param name="invocation">The SDK's call, or null.</param>
    Task<TableDefinition?> UpdateTable(
        string name, Func<TableDefinition, TableDefinition> change, RequestToken? invocation = null);

    /// <summary>
    /// Deletes a table, and returns its last definition; null if there is no such table. The reply waits until the name is free,
    /// but not beyond the request timeout.
    /// </summary>
    /// <param name="name">The table.</param>
    /// <param name="check">Throws if this version of the table must not be deleted.</param>
    /// <param name="invocation">The SDK's call, or null.</param>
    Task<TableDefinition?> DeleteTable(string name, Action<TableDefinition> check, RequestToken? invocation = null);

    /// <summary>
    /// Runs a check of item requests without running them, and returns the definition that passed it, which may be a cached one.
    /// Only the current definition can fail it.
    /// </summary>
    Task<TableDefinition> Check(string name, Action<TableDefinition> check);

    Task<(Item? Item, ConsumedCapacity? Capacity)> GetItem(GetItemRequest request);

    /// <summary>
    /// Applies a put, an update or a delete at most once. An error that depends on the stored item, such as a failed condition,
    /// is not thrown but is in the result.
    /// </summary>
    Task<(ItemWriteResult Result, TableDefinition Table)> WriteItem(ItemWrite request, RequestToken? invocation = null);

    /// <summary>
    /// Applies all actions atomically, and returns the capacity of each if it has asked for that. If any fails, the error is
    /// <see cref="ErrorType.TransactionCanceled"/>. A request with the token of a committed one succeeds without effect.
    /// </summary>
    Task<ConsumedCapacity?[]> WriteItems(IReadOnlyList<ItemWrite> actions, RequestToken? token);

    /// <summary>Reads items as of one moment. A conflict fails with <see cref="ErrorType.TransactionCanceled"/>.</summary>
    Task<(Item? Item, ConsumedCapacity? Capacity)[]> GetItems(IReadOnlyList<GetItemRequest> reads);

    Task<(Page Page, ConsumedCapacity? Capacity)> Query(QueryRequest request);

    Task<(Page Page, ConsumedCapacity? Capacity)> Scan(ScanRequest request);
}
