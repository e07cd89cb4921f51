using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.PartiQL;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Statements;

/// <summary>ExecuteTransaction, which runs as a TransactGetItems or a TransactWriteItems. Thread-safe.</summary>
internal sealed class StatementTransaction(ITableService tables)
{
    private const string Name = "ExecuteTransaction";

    private readonly StatementRunner _runner = new(tables);

    public Operation Operation => new(Name, Role.Write, Execute);

    private Task<ApiReply> Execute(Call call)
    {
        var request = ExecuteTransactionRequest.Parse(call.Json);
        foreach (var statement in request.Statements) call.Authorize(statement);
        return request.Statements[0] is SelectStatement
            ? Read([.. request.Statements.Cast<SelectStatement>()], request.Capacity, call.Memory)
            : Write([.. request.Statements.Cast<WriteStatement>()], request.Capacity, call);
    }

    private async Task<ApiReply> Read(List<SelectStatement> selects, CapacityDetail detail, CallMemory memory)
    {
        await memory.ReserveItems(selects.Count);
        var found = await _runner.Run(
            selects,
            (at, table) => StatementErrors.InTransaction(
                at, () => selects[at].PlanItem(table) ?? throw StatementErrors.NeedsKey(Name)),
            reads => tables.GetItems(reads));
        var rows = selects.Zip(found, (select, one) => select.RowOf(one.Item)).ToList();
        return new ApiReply(json =>
        {
            json.WriteStartArray("Responses"u8);
            foreach (var row in rows)
            {
                json.WriteStartObject();
                json.WriteItem("Item"u8, row);
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteCapacities(selects.Zip(found, (select, one) => (select.TableName, one.Capacity)), detail);
        });
    }

    private async Task<ApiReply> Write(List<WriteStatement> writes, CapacityDetail detail, Call call)
    {
        var token = call.TransactionToken;
        await call.Memory.ReserveItems(writes.Count(write => write.MayReturnItem));
        try
        {
            var capacities = await _runner.Run(
                writes, (at, table) => StatementErrors.InTransaction(at, () => writes[at].Plan(table)),
                actions => tables.WriteItems(actions, token));
            return new ApiReply(json =>
            {
                json.WriteItems("Responses", []);
                json.WriteCapacities(writes.Select(write => write.TableName).Zip(capacities), detail);
            });
        }
        catch (TableException canceled) when (canceled.Error.Reasons is { } reasons)
        {
            var translated = reasons.Zip(writes, (reason, write) => reason is null ? null : write.Translate(reason));
            throw new TableException(TableError.Canceled([.. translated]));
        }
    }
}
