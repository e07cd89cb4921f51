using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>BatchExecuteStatement.</summary>
/// <param name="Parts">Each statement, or else the reason why it is invalid.</param>
/// <param name="Capacity">The parameter ReturnConsumedCapacity.</param>
internal sealed record BatchStatementsRequest(
    IReadOnlyList<(Statement? Statement, TableError? Error)> Parts, CapacityDetail Capacity)
{
    private static readonly Shape Part =
        Shape.Structure("BatchStatementRequest", [.. StatementSource.Members, Parameters.ConsistentRead]);

    private static readonly Shape Input = Shape.Structure(
        "BatchExecuteStatementInput",
        ("Statements", Shape.List(Part.Required()).Required().Length(1, StatementLimits.BatchStatements)), Parameters.Capacity);

    /// <summary>The valid statements.</summary>
    public IEnumerable<Statement> Statements => Parts.Select(part => part.Statement).OfType<Statement>();

    /// <exception cref="TableException">The request as a whole is invalid.</exception>
    public static BatchStatementsRequest Parse(JsonElement json)
    {
        Input.Validate(json);
        var capacity = Parameters.ReadCapacity(json);
        var batch = new BatchStatementsRequest(
            [.. json.GetProperty("Statements"u8).EnumerateArray().Select(part => ParsePart(part, capacity))], capacity);
        return batch.Statements.OfType<SelectStatement>().Any() && batch.Statements.OfType<WriteStatement>().Any()
            ? throw TableException.Validation("Read and write requests together in the same batch is not supported.")
            : batch;
    }

    private static (Statement?, TableError?) ParsePart(JsonElement json, CapacityDetail capacity)
    {
        try
        {
            var statement = StatementSource.Read(json).Parse(json, capacity);
            return statement is ExistsStatement ? throw StatementErrors.ExistsOutsideTransaction() : (statement, null);
        }
        catch (TableException invalid)
        {
            return (null, invalid.Error);
        }
    }
}
