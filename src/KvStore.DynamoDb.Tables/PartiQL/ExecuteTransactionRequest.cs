using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>ExecuteTransaction.</summary>
/// <param name="Statements">Only reads, or only writes.</param>
/// <param name="Capacity">The parameter ReturnConsumedCapacity.</param>
internal sealed record ExecuteTransactionRequest(IReadOnlyList<Statement> Statements, CapacityDetail Capacity)
{
    private static readonly Shape Part = Shape.Structure("ParameterizedStatement", StatementSource.Members);

    private static readonly Shape Input = Shape.Structure(
        "ExecuteTransactionInput",
        ("TransactStatements", Shape.List(Part.Required()).Required().Length(1, ItemLimits.TransactionActions)),
        Parameters.Token, Parameters.Capacity);

    /// <exception cref="TableException">The request is invalid.</exception>
    public static ExecuteTransactionRequest Parse(JsonElement json)
    {
        Input.Validate(json);
        var capacity = Parameters.ReadCapacity(json);
        var statements = json.GetProperty("TransactStatements"u8).EnumerateArray()
            .Select((part, position) => StatementErrors.InTransaction(position, () => ParsePart(part, capacity))).ToList();
        return statements.OfType<SelectStatement>().Any() && statements.OfType<WriteStatement>().Any()
            ? throw TableException.Validation(
                "ExecuteTransaction API does not support both read and write operations in the same request.")
            : new ExecuteTransactionRequest(statements, capacity);
    }

    private static Statement ParsePart(JsonElement json, CapacityDetail capacity) =>
        StatementSource.Read(json).Parse(json, capacity) switch
        {
            SelectStatement { IndexName: not null } =>
                throw TableException.Validation("Reads on indices are not supported within transactions."),
            WriteStatement { ReturnValues: not ReturnValues.None } =>
                throw TableException.Validation("RETURNING clause is not supported in ExecuteTransaction."),
            var statement => statement with { IsConsistent = true },
        };
}
