using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Operations;

/// <summary>TransactWriteItems and TransactGetItems.</summary>
internal sealed class TransactionOperations(ITableService tables)
{
    public Operation[] All =>
    [
        new("TransactWriteItems", Role.Write, call => Write(call, TransactWriteRequest.Parse(call.Json))),
        new("TransactGetItems", Role.Read, call => Get(call, TransactGetRequest.Parse(call.Json))),
    ];

    /// <summary>Returns the name or ARN of each action's table, which the reply repeats.</summary>
    private static List<string> GivenNames(Call call, params string[] kinds) =>
    [
        .. call.Json.GetProperty("TransactItems"u8).EnumerateArray()
            .SelectMany(action => kinds.Select(kind => action.Member(kind)?.Text("TableName"))).OfType<string>(),
    ];

    private async Task<ApiReply> Write(Call call, TransactWriteRequest request)
    {
        foreach (var action in request.Actions) call.Authorize(action.TableName);
        var names = GivenNames(call, "ConditionCheck", "Put", "Delete", "Update");
        await call.Memory.ReserveItems(request.Actions.Count(action => action.ReturnsItemOnFailure));
        var capacities = await tables.WriteItems(request.Actions, call.TransactionToken);
        var collections = await CollectionMetrics.Of(tables, names.Zip(request.Actions));
        return new ApiReply(json =>
        {
            json.WriteCapacities(names.Zip(capacities), request.Capacity);
            collections.WriteMember(json);
        });
    }

    private async Task<ApiReply> Get(Call call, TransactGetRequest request)
    {
        foreach (var read in request.Reads) call.Authorize(read.TableName);
        var names = GivenNames(call, "Get");
        await call.Memory.ReserveItems(names.Count);
        var found = await tables.GetItems(request.Reads);
        return new ApiReply(json =>
        {
            json.WriteStartArray("Responses"u8);
            foreach (var (item, _) in found)
            {
                json.WriteStartObject();
                json.WriteItem("Item"u8, item);
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteCapacities(names.Zip(found.Select(one => one.Capacity)), request.Capacity);
        });
    }
}
