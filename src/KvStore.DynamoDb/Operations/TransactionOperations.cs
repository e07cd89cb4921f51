using KvStore.Core.Accounts;
using KvStore.DynamoDb.Protocol;
using KvStore.Node.Tables;
using KvStore.Tables.Requests;

namespace KvStore.DynamoDb.Operations;

/// <summary>TransactWriteItems and TransactGetItems.</summary>
internal sealed class TransactionOperations(ITableService tables)
{
    public Operation[] All =>
    [
        new("TransactWriteItems", Role.Write, call => Write(call, TransactWriteRequest.Parse(call.Json))),
        new("TransactGetItems", Role.Read, call => Get(call, TransactGetRequest.Parse(call.Json))),
    ];

    private async Task<Reply> Write(Call call, TransactWriteRequest request)
    {
        var names = request.Actions.Select(action => call.Authorize(action.TableName)).ToList();
        await call.Memory.ReserveItems(request.Actions.Count(action => action.ReturnsItemOnFailure));
        var capacities = await tables.WriteItems(request.Actions, call.TransactionToken);
        return new Reply(json => json.WriteCapacities(names.Zip(capacities), request.Capacity));
    }

    private async Task<Reply> Get(Call call, TransactGetRequest request)
    {
        var names = request.Reads.Select(read => call.Authorize(read.TableName)).ToList();
        await call.Memory.ReserveItems(names.Count);
        var found = await tables.GetItems(request.Reads);
        return new Reply(json =>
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
