using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>DeleteItem, or a delete of BatchWriteItem.</summary>
internal sealed record DeleteItemRequest(string TableName, Item Item) : ItemWrite(TableName, Item)
{
    private static readonly Shape Input = Shape.Structure(
        "DeleteItemInput", Parameters.Capacity, Parameters.TableName, Parameters.ReturnValues, Parameters.Metrics, Parameters.Key,
        Parameters.ConditionalOperator, LegacyParameters.Expected, Parameters.Condition, Parameters.Values, Parameters.Names,
        Parameters.OnFailure);

    /// <exception cref="TableException">The request is invalid.</exception>
    public static ItemWrite Parse(JsonElement json)
    {
        Input.Validate(json);
        Parameters.CheckStyle(json, ConditionParameters, LegacyConditionParameters);
        var request = new DeleteItemRequest(Parameters.ReadTableName(json), Parameters.ReadKey(json));
        CheckReturnsOldOrNone(json);
        return request.WithOptions(json, ReadCondition(json));
    }

    public override ItemKey Check(TableDefinition table) => KeyChecks.CheckKey(table.Key, Item);

    protected override Item? Change(TableDefinition table, Item? current) => null;
}
