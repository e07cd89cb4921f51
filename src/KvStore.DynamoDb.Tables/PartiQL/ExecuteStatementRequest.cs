using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>ExecuteStatement.</summary>
/// <param name="Source">The statement as it was sent.</param>
/// <param name="Statement">The parsed statement.</param>
/// <param name="Limit">The maximum number of items to read, before the condition.</param>
/// <param name="Start">The key in NextToken, or null.</param>
internal sealed record ExecuteStatementRequest(StatementSource Source, Statement Statement, int Limit, Item? Start)
{
    private static readonly Shape Input = Shape.Structure(
        "ExecuteStatementInput",
        [
            .. StatementSource.Members, Parameters.ConsistentRead, Parameters.Capacity, Parameters.Limit,
            ("NextToken", Shape.String.Length(1, StatementLimits.NextTokenCharacters)),
        ]);

    /// <exception cref="TableException">The request is invalid.</exception>
    public static ExecuteStatementRequest Parse(JsonElement json)
    {
        Input.Validate(json);
        var source = StatementSource.Read(json);
        var statement = source.Parse(json, Parameters.ReadCapacity(json));
        if (statement is ExistsStatement) throw StatementErrors.ExistsOutsideTransaction();
        var start = json.Text("NextToken") is { } token ? source.StartOf(token) : null;
        if (start is not null && statement is WriteStatement) throw StatementErrors.ForeignToken();
        return new ExecuteStatementRequest(source, statement, int.CreateSaturating(json.Integer("Limit") ?? int.MaxValue), start);
    }
}
