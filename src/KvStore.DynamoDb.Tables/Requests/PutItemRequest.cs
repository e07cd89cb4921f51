using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>PutItem, or a put of BatchWriteItem.</summary>
internal sealed record PutItemRequest(string TableName, Item Item) : ItemWrite(TableName, Item)
{
    private static readonly Shape Input = Shape.Structure(
        "PutItemInput", Parameters.Capacity, Parameters.TableName, Parameters.Item, Parameters.ConditionalOperator,
        LegacyParameters.Expected, Parameters.ReturnValues, Parameters.Metrics, Parameters.Condition, Parameters.Values,
        Parameters.Names, Parameters.OnFailure);

    private static readonly Shape PlainInput = Shape.Structure("PutItemInput", Parameters.TableName, Parameters.Item);

    /// <exception cref="TableException">The request is invalid.</exception>
    public static ItemWrite Parse(JsonElement json)
    {
        // Looking for each absent option would cost more than reading a small item.
        var hasOptions = json.GetPropertyCount() != 2 || json.Member("Item") is null || json.Member("TableName") is null;
        (hasOptions ? Input : PlainInput).Validate(json);
        if (hasOptions) Parameters.CheckStyle(json, ConditionParameters, LegacyConditionParameters);
        var item = JsonValueReader.ReadItem(json.GetProperty("Item"u8));
        if (!hasOptions) return Of(Parameters.ReadTableName(json), item);
        CheckReturnsOldOrNone(json);
        return Of(Parameters.ReadTableName(json), item).WithOptions(json, ReadCondition(json));
    }

    /// <summary>Returns an unconditional put.</summary>
    /// <exception cref="TableException">The item is too large.</exception>
    public static PutItemRequest Of(string tableName, Item item) => item.Size <= ItemLimits.ItemBytes
        ? new PutItemRequest(tableName, item)
        : throw TableException.Validation("Item size has exceeded the maximum allowed size");

    public override ItemKey Check(TableDefinition table) => KeyChecks.CheckItem(table, Item);

    protected override Item? Change(TableDefinition table, Item? current) => Item;
}
