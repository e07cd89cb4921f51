using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.PartiQL;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Statements;

/// <summary>
/// BatchExecuteStatement, whose statements run concurrently. Thread-safe.
/// <para>Invariants: (1) no statement runs before all are authorized; (2) once one runs, the request as a whole succeeds.</para>
/// </summary>
internal sealed class StatementBatch(ITableService tables)
{
    private const string Name = "BatchExecuteStatement";

    private readonly StatementRunner _runner = new(tables);

    public Operation Operation => new(Name, Role.Write, Execute);

    private static void WriteResponse(Utf8JsonWriter json, Outcome outcome)
    {
        json.WriteStartObject();
        if (outcome.Error is { } error)
        {
            json.WriteStartObject("Error"u8);
            json.WriteString("Code"u8, error.Code);
            json.WriteString("Message"u8, error.Message);
            json.WriteItem("Item"u8, error.Item);
            json.WriteEndObject();
        }
        if (outcome.Table is not null) json.WriteString("TableName"u8, outcome.Table);
        json.WriteItem("Item"u8, outcome.Item);
        json.WriteEndObject();
    }

    private static ItemKey? ValidKey(Statement statement, TableDefinition table)
    {
        try
        {
            return statement.KeyIn(table);
        }
        catch (TableException)
        {
            // The statement fails by itself when it runs.
            return null;
        }
    }

    private async Task<ApiReply> Execute(Call call)
    {
        var batch = BatchStatementsRequest.Parse(call.Json);
        foreach (var statement in batch.Statements) call.Authorize(statement);
        await Task.WhenAll(batch.Statements.GroupBy(statement => statement.TableName).Select(RequireDistinctItems));
        await call.Memory.ReserveItems(
            batch.Statements.Count(statement => statement is not WriteStatement { MayReturnItem: false }));
        var outcomes = await Task.WhenAll(batch.Parts.Select(part =>
            part.Statement is { } statement ? Run(call, statement) : Task.FromResult(new Outcome(null, Error: part.Error))));
        return new ApiReply(json =>
        {
            json.WriteStartArray("Responses"u8);
            foreach (var outcome in outcomes) WriteResponse(json, outcome);
            json.WriteEndArray();
            json.WriteCapacities(outcomes.Select(outcome => (outcome.Table ?? "", outcome.Capacity)), batch.Capacity);
        });
    }

    private async Task RequireDistinctItems(IGrouping<string, Statement> statements)
    {
        try
        {
            await tables.Check(statements.Key, table =>
            {
                var keys = statements.Select(statement => ValidKey(statement, table)).OfType<ItemKey>().ToList();
                if (keys.Distinct().Count() < keys.Count)
                    throw TableException.Validation("Provided list of item keys contains duplicates");
            });
        }
        catch (TableException failure) when (failure.Error.Type == ErrorType.ResourceNotFound)
        {
            // Each statement on a missing table reports that by itself.
        }
    }

    private async Task<Outcome> Run(Call call, Statement statement)
    {
        try
        {
            if (statement is SelectStatement select)
            {
                var (stored, capacity) = await _runner.Run(
                    select, table => select.PlanItem(table) ?? throw StatementErrors.NeedsKey(Name), tables.GetItem);
                return new Outcome(statement.TableName, select.RowOf(stored), capacity);
            }
            var result = await _runner.Write(call, (WriteStatement)statement);
            var returned = result.Attributes is { Size: > 0 } ? result.Attributes : null;
            return new Outcome(statement.TableName, returned, result.Capacity, result.Error);
        }
        catch (TableException failure)
        {
            return new Outcome(statement.TableName, Error: failure.Error);
        }
    }

    /// <summary>The result of one statement. One that could not be parsed has no table.</summary>
    private sealed record Outcome(string? Table, Item? Item = null, ConsumedCapacity? Capacity = null, TableError? Error = null);
}
