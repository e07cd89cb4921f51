using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.PartiQL;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Statements;

/// <summary>ExecuteStatement. Thread-safe.</summary>
internal sealed class SingleStatement(ITableService tables)
{
    private readonly StatementRunner _runner = new(tables);

    public Operation Operation => new("ExecuteStatement", Role.Write, Execute);

    private static void WriteCapacity(Utf8JsonWriter json, ConsumedCapacity? capacity, Statement statement)
    {
        if (capacity is null) return;
        json.WritePropertyName("ConsumedCapacity"u8);
        capacity.WriteJson(json, statement.TableName, statement.Capacity);
    }

    private Task<ApiReply> Execute(Call call)
    {
        var request = ExecuteStatementRequest.Parse(call.Json);
        call.Authorize(request.Statement);
        return request.Statement is SelectStatement select
            ? Select(request, select, call.Memory)
            : Write(call, (WriteStatement)request.Statement);
    }

    private async Task<ApiReply> Write(Call call, WriteStatement statement)
    {
        if (statement.MayReturnItem) await call.Memory.ReserveItems(1);
        var result = await _runner.Write(call, statement);
        if (result.Error is { } error) return ApiReply.Of(ErrorReply.Of(error));
        return new ApiReply(json =>
        {
            json.WriteItems("Items", result.Attributes is { Size: > 0 } returned ? [returned] : []);
            WriteCapacity(json, result.Capacity, statement);
        });
    }

    private async Task<ApiReply> Select(ExecuteStatementRequest request, SelectStatement select, CallMemory memory)
    {
        await memory.ReserveItems(CallMemory.ItemsOfScan);
        var (rows, lastKey, capacity) = await _runner.Run(select, Plan, read => read());
        return new ApiReply(json =>
        {
            json.WriteItems("Items", rows);
            if (lastKey is not null) json.WriteString("NextToken"u8, request.Source.TokenAfter(lastKey));
            json.WriteItem("LastEvaluatedKey"u8, lastKey);
            WriteCapacity(json, capacity, select);
        });

        Func<Task<Found>> Plan(TableDefinition table)
        {
            if (request.Start is null && select.PlanItem(table) is { } get) return () => ReadItem(select, get);
            var reads = select.PlanPage(table, request.Limit, request.Start);
            return () => ReadPage(select, reads);
        }
    }

    private async Task<Found> ReadItem(SelectStatement select, GetItemRequest request)
    {
        var (stored, capacity) = await tables.GetItem(request);
        return new Found(select.RowOf(stored) is { } row ? [row] : [], null, capacity);
    }

    /// <summary>The reads run in turn, because each may use only what the earlier ones have left of the page's limits.</summary>
    private async Task<Found> ReadPage(SelectStatement select, List<PagedRequest> reads)
    {
        var page = Page.Empty;
        var total = select.Capacity == CapacityDetail.None ? null : new ConsumedCapacity(0, []);
        foreach (var read in reads)
        {
            var rest = read.After(page);
            var (part, capacity) = await (rest is QueryRequest query ? tables.Query(query) : tables.Scan((ScanRequest)rest));
            page = page.Concat(part);
            total = total?.Plus(capacity!);
            if (page.LastEvaluatedKey is not null) break;
        }
        return new Found([.. page.Items.Select(select.Shape)], page.LastEvaluatedKey, total);
    }

    private sealed record Found(List<Item> Rows, Item? LastKey, ConsumedCapacity? Capacity);
}
