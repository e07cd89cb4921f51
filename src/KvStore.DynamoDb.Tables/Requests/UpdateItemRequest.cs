using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>UpdateItem. It creates an item that does not exist, from its key, unless AttributeUpdates only deletes.</summary>
internal sealed record UpdateItemRequest(string TableName, Item Item, Update Update) : ItemWrite(TableName, Item)
{
    private static readonly string[] ExpressionParameters = ["UpdateExpression", "ConditionExpression"];
    private static readonly string[] Legacy = ["AttributeUpdates", "Expected"];

    private static readonly Shape Input = Shape.Structure(
        "UpdateItemInput", Parameters.Capacity, Parameters.TableName, Parameters.Metrics, Parameters.ReturnValues, Parameters.Key,
        Parameters.ConditionalOperator, LegacyParameters.Expected, LegacyParameters.AttributeUpdates, Parameters.Condition,
        ("UpdateExpression", Shape.String), Parameters.Values, Parameters.Names, Parameters.OnFailure);

    /// <exception cref="TableException">The request is invalid.</exception>
    public static ItemWrite Parse(JsonElement json)
    {
        Input.Validate(json);
        Parameters.CheckStyle(json, ExpressionParameters, Legacy);
        var key = Parameters.ReadKey(json);
        var legacy = LegacyParameters.ReadAttributeUpdates(json);
        var expected = LegacyParameters.ReadExpected(json);
        var expressions = RequestExpressions.Parse(json, ExpressionParameters);
        var update = legacy ?? expressions.Update ?? new Update([], isLegacy: false);
        return new UpdateItemRequest(Parameters.ReadTableName(json), key, update)
            .WithOptions(json, expected ?? expressions.Condition);
    }

    public override ItemKey Check(TableDefinition table)
    {
        var key = KeyChecks.CheckKey(table.Key, Item);
        KeyChecks.CheckUpdate(table, Update);
        return key;
    }

    protected override Item? Change(TableDefinition table, Item? current)
    {
        if (current is null && Update is { IsLegacy: true, Actions.Count: > 0 }
            && Update.Actions.All(action => action.Kind is UpdateKind.Remove or UpdateKind.Delete))
            return null;
        var updated = Update.Apply(current ?? Item);
        KeyChecks.CheckUpdated(table, Update, updated);
        return updated;
    }

    protected override Item? Returned(Item? before, Item? after) => ReturnValues switch
    {
        ReturnValues.AllOld => before,
        ReturnValues.AllNew => after,
        ReturnValues.UpdatedOld => UpdatedPartOf(before),
        ReturnValues.UpdatedNew => UpdatedPartOf(after),
        _ => null,
    };

    private Item? UpdatedPartOf(Item? item) =>
        item is null ? null : new Projection([.. Update.Actions.Select(action => action.Path)]).Apply(item);
}
