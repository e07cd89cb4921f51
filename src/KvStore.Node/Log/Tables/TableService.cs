using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Node.Tables;

/// <summary>
/// Checks requests against their table's definition, and routes them to its partitions. Thread-safe.
/// <para>Invariant: a write is sent under a new request id only after a partition has answered that it changed nothing.</para>
/// </summary>
/// <param name="sender">The node's sender.</param>
/// <param name="waitsForIndexes">Whether a write's reply waits briefly for the global indexes and the stream.</param>
internal sealed class TableService(ITableSender sender, bool waitsForIndexes) : ITableService
{
    private const int ConcurrentCounts = 64;

    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(1);

    private readonly CatalogueClient _catalogue = new(sender);

    public TableStreams Streams { get; } = new(sender);

    public Task<TableDefinition> CreateTable(TableDefinition table, RequestToken? invocation = null) =>
        _catalogue.Create(table, invocation?.Name);

    public async Task<TableDefinition?> FindTable(string name) =>
        (await _catalogue.Find(name, isConsistent: true, sender.NewDeadline()))?.Table;

    public async Task<TableCounts> CountItems(TableDefinition table)
    {
        var counts = new TableCounts();
        var entry = await _catalogue.Find(table.Name, isConsistent: false, sender.NewDeadline());
        if (entry?.Table.Id != table.Id) return counts;
        var deadline = sender.Now + CountTimeout;
        foreach (var partitions in entry.Enrolled.All.Chunk(ConcurrentCounts))
        {
            foreach (var part in await Task.WhenAll(partitions.Select(partition => CountIn(partition, table, deadline))))
                counts.Add(part);
        }
        return counts;
    }

    public async Task<ItemCollection[]> EstimateCollections(string name, IEnumerable<Item> items)
    {
        try
        {
            var deadline = sender.Now + CountTimeout;
            var (table, hasLocalIndex) = await _catalogue.Resolve(name, one => one.Indexes.Any(ix => !ix.IsGlobal), deadline);
            if (!hasLocalIndex) return [];
            var keyed = items.Where(item => table.Key.KeyOf(item) is not null).DistinctBy(table.Key.Partition.In);
            return await Task.WhenAll(keyed.Select(async item =>
            {
                var token = Positions.TokenOf(table.Id, index: null, table.Key.KeyOf(item)!.Value.Partition);
                return ItemCollection.Of(item, table, await CountIn(token.PartitionOf(sender.PartitionCount), table, deadline));
            }));
        }
        catch (TableException)
        {
            return [];
        }
    }

    public Task<(IReadOnlyList<string> Names, bool HasMore)> ListTables(string? after, int limit) =>
        _catalogue.List(after, limit);

    public Task<TableDefinition?> UpdateTable(
        string name, Func<TableDefinition, TableDefinition> change, RequestToken? invocation = null) =>
        _catalogue.Change(name, invocation?.Name, table => change(table) with { Status = table.Status });

    /// <summary>Lets clients use a table that a restore or an import has filled.</summary>
    public Task<TableDefinition?> Activate(string name) =>
        _catalogue.Change(name, receipt: null, table => table with { Status = TableStatus.Active });

    public Task<TableDefinition?> DeleteTable(string name, Action<TableDefinition> check, RequestToken? invocation = null) =>
        _catalogue.Change(name, invocation?.Name, table =>
        {
            check(table);
            return table with { Status = TableStatus.Deleting };
        });

    public Task<TableDefinition> Check(string name, Action<TableDefinition> check) => Check(name, check, isRestore: false);

    public async Task<TableDefinition> Check(string name, Action<TableDefinition> check, bool isRestore)
    {
        return (await _catalogue.Resolve(name, Passes, sender.NewDeadline(), isRestore)).Table;

        bool Passes(TableDefinition table)
        {
            check(table);
            return true;
        }
    }

    public async Task<(Item? Item, ConsumedCapacity? Capacity)> GetItem(GetItemRequest request)
    {
        var (_, reply) = await Run(request.TableName, table =>
        {
            var position = Positions.OfItem(table.Id, request.Check(table));
            return (Positions.TokenIn(position), new ReadItem(table.Id, position, request.IsConsistent));
        });
        return request.Evaluate(reply.Read(Item.ReadOptional));
    }

    public Task<(ItemWriteResult Result, TableDefinition Table)> WriteItem(ItemWrite request, RequestToken? invocation = null) =>
        WriteItem(request, request.Check, invocation);

    /// <summary>Applies a write with another check than its own. The check returns the item's key.</summary>
    public async Task<(ItemWriteResult Result, TableDefinition Table)> WriteItem(
        ItemWrite request, Func<TableDefinition, ItemKey> check, RequestToken? invocation = null, bool isRestore = false)
    {
        var (used, reply) = await Run(request.TableName, table =>
        {
            var key = check(table);
            var write = new WriteItem(table.Id, table.SchemaVersion, request, waitsForIndexes)
            {
                Receipt = invocation?.NameFor(Positions.OfItem(table.Id, key)),
            };
            return (Positions.TokenOf(table.Id, index: null, key.Partition), write);
        }, isRestore);
        return (reply.Read(ItemWriteResult.Read), used);
    }

    public Task<ConsumedCapacity?[]> WriteItems(IReadOnlyList<ItemWrite> actions, RequestToken? token) =>
        new WriteTransaction(sender, new TransactionRouter(sender, _catalogue), actions, token).Run(waitsForIndexes);

    public Task<(Item? Item, ConsumedCapacity? Capacity)[]> GetItems(IReadOnlyList<GetItemRequest> reads) =>
        new ReadTransaction(sender, new TransactionRouter(sender, _catalogue), reads).Run();

    public async Task<(Page Page, ConsumedCapacity? Capacity)> Query(QueryRequest request)
    {
        var (used, reply) = await Run(request.TableName, table =>
        {
            var plan = request.Check(table);
            var token = Positions.TokenOf(table.Id, plan.Index, plan.PartitionKey);
            var range = new RowRange(Positions.Of(token, plan.Range.Begin), Positions.Of(token, plan.Range.End));
            return (token, new ReadPage(table.Id, plan.Index?.Id ?? 0, range, plan.Selection)
            {
                IsDescending = plan.IsDescending, IsConsistent = request.IsConsistent,
            });
        });
        var page = reply.Read(Page.Read);
        return (page, request.CapacityOf(page, request.IndexName is { } index ? used.FindIndex(index) : null));
    }

    public async Task<(Page Page, ConsumedCapacity? Capacity)> Scan(ScanRequest request)
    {
        // A page takes many calls, each with its own deadline, so the time for further attempts begins with the first failure.
        TimeSpan? deadline = null;
        for (var attempts = 1; ; attempts++)
        {
            var (entry, plan) = await _catalogue.ResolveEntry(
                request.TableName, request.IsConsistent || attempts > 1, request.Check, sender.NewDeadline());
            if (await new TableScan(sender, _catalogue, entry, request, plan).ReadPage() is { } page)
                return (page, request.CapacityOf(page, plan.Index));
            if (!await sender.Pause(attempts, deadline ??= sender.NewDeadline())) throw TableFailures.TimedOut();
        }
    }

    /// <summary>A write that waits for its indexes has reached only their leaders.</summary>
    private bool MayLag(TableCall call) => call is ReadItem { IsConsistent: false }
        || (call is ReadPage { IsConsistent: false } page && (page.Index == 0 || !waitsForIndexes));

    /// <summary>Runs a call in a token's partition. If necessary, it enrolls the partition or reads a newer definition.</summary>
    private async Task<(TableDefinition Table, CallReply Reply)> Run(
        string name, Func<TableDefinition, (Token Token, TableCall Call)> plan, bool isRestore = false)
    {
        var deadline = sender.NewDeadline();
        for (var attempts = 1; ; attempts++)
        {
            var (table, (token, call)) = await _catalogue.Resolve(name, plan, deadline, isRestore);
            var partition = token.PartitionOf(sender.PartitionCount);
            var reply = await (MayLag(call)
                ? sender.SendNearby(partition, call, deadline)
                : sender.Send(partition, call, deadline));
            if (reply.Outcome == CallOutcome.Done) return (table, reply);
            if (reply.Outcome == CallOutcome.OutboxFull) throw TableFailures.OutboxFull();
            if (reply.Outcome == CallOutcome.Conflict) throw new TableException(TableError.Locked);
            if (reply.Outcome == CallOutcome.FilterTooCostly) throw new TableException(TableError.ExpressionTooCostly);
            if (reply.Outcome != CallOutcome.NotEnrolled || !await _catalogue.Enroll(table, partition, deadline))
                _catalogue.Forget(name);
            if (!await sender.Pause(attempts, deadline)) throw TableFailures.TimedOut();
        }
    }

    private async Task<TableCounts> CountIn(PartitionId partition, TableDefinition table, TimeSpan deadline)
    {
        try
        {
            return (await sender.Send(partition, new CountItems(table.Id), deadline)).Read(TableCounts.Read);
        }
        catch (TableException)
        {
            return new TableCounts();
        }
    }
}
