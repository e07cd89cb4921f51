using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Node.Tables;

namespace KvStore.Node.TableApi;

/// <summary>The operations on one item, and Query and Scan.</summary>
internal sealed class ItemOperations(ITableService tables)
{
    public Operation[] All =>
    [
        new("GetItem", Role.Read, Get),
        new("PutItem", Role.Write, call => Write(call, PutItemRequest.Parse(call.Json))),
        new("UpdateItem", Role.Write, call => Write(call, UpdateItemRequest.Parse(call.Json))),
        new("DeleteItem", Role.Write, call => Write(call, DeleteItemRequest.Parse(call.Json))),
        new("Query", Role.Read, call => Read(call, QueryRequest.Parse(call.Json), tables.Query)),
        new("Scan", Role.Read, call => Read(call, ScanRequest.Parse(call.Json), tables.Scan)),
    ];

    private static async Task<ApiReply> Read<T>(Call call, T request, Func<T, Task<(Page, ConsumedCapacity?)>> read)
        where T : PagedRequest
    {
        call.Authorize(request.TableName);
        await call.Memory.ReserveItems(CallMemory.ItemsOfScan);
        var (page, capacity) = await read(request);
        var table = GivenName(call, request.Capacity);
        return new ApiReply(json =>
        {
            json.WriteNumber("Count"u8, page.Count);
            json.WriteNumber("ScannedCount"u8, page.ScannedCount);
            if (request.Select != "COUNT") json.WriteItems("Items", page.Items);
            json.WriteItem("LastEvaluatedKey"u8, page.LastEvaluatedKey);
            WriteCapacity(json, capacity, table, request.Capacity);
        });
    }

    /// <summary>Returns the name or ARN that the consumed capacity repeats.</summary>
    private static string GivenName(Call call, CapacityDetail detail) =>
        detail == CapacityDetail.None ? "" : call.Json.Text("TableName")!;

    private static void WriteCapacity(Utf8JsonWriter json, ConsumedCapacity? capacity, string table, CapacityDetail detail)
    {
        if (capacity is null) return;
        json.WritePropertyName("ConsumedCapacity"u8);
        capacity.WriteJson(json, table, detail);
    }

    private async Task<ApiReply> Get(Call call)
    {
        var request = GetItemRequest.Parse(call.Json);
        call.Authorize(request.TableName);
        await call.Memory.ReserveItems(1);
        var (item, capacity) = await tables.GetItem(request);
        var table = GivenName(call, request.Capacity);
        return new ApiReply(json =>
        {
            json.WriteItem("Item"u8, item);
            WriteCapacity(json, capacity, table, request.Capacity);
        });
    }

    private async Task<ApiReply> Write(Call call, ItemWrite request)
    {
        call.Authorize(request.TableName);
        if (request.ReturnValues != ReturnValues.None || request.ReturnsItemOnFailure) await call.Memory.ReserveItems(1);
        var (result, _) = await tables.WriteItem(request, call.Invocation);
        if (result.Error is { } error) return ApiReply.Of(ErrorReply.Of(error));
        ItemCollection[] collections =
            request.ReturnsCollectionMetrics ? await tables.EstimateCollections(request.TableName, [request.Item]) : [];
        var table = GivenName(call, request.Capacity);
        return new ApiReply(json =>
        {
            if (result.Attributes is { Size: > 0 }) json.WriteItem("Attributes"u8, result.Attributes);
            WriteCapacity(json, result.Capacity, table, request.Capacity);
            if (collections is not [var collection]) return;
            json.WritePropertyName(CollectionMetrics.Name);
            collection.WriteJson(json);
        });
    }
}
