using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>The parameters that several item requests have: their shapes, and how they are read.</summary>
internal static class Parameters
{
    public static readonly (string, Shape) TableName = ("TableName", Shape.TableName.Required());
    public static readonly (string, Shape) IndexName = ("IndexName", Shape.Name);
    public static readonly (string, Shape) Key = ("Key", Shape.Attributes.Required());
    public static readonly (string, Shape) Item = ("Item", Shape.Attributes.Required());
    public static readonly (string, Shape) StartKey = ("ExclusiveStartKey", Shape.Attributes);
    public static readonly (string, Shape) Limit = ("Limit", Shape.Integer.Range(1));
    public static readonly (string, Shape) ConsistentRead = ("ConsistentRead", Shape.Boolean);
    public static readonly (string, Shape) Capacity = ("ReturnConsumedCapacity", Shape.OneOf("INDEXES", "TOTAL", "NONE"));
    public static readonly (string, Shape) Metrics = ("ReturnItemCollectionMetrics", Shape.OneOf("SIZE", "NONE"));
    public static readonly (string, Shape) OnFailure = ("ReturnValuesOnConditionCheckFailure", Shape.OneOf("ALL_OLD", "NONE"));
    public static readonly (string, Shape) AttributesToGet = ("AttributesToGet", Shape.List(Shape.String).Length(1));
    public static readonly (string, Shape) ConditionalOperator = ("ConditionalOperator", Shape.OneOf("OR", "AND"));
    public static readonly (string, Shape) Projection = ("ProjectionExpression", Shape.String);
    public static readonly (string, Shape) Condition = ("ConditionExpression", Shape.String);
    public static readonly (string, Shape) Filter = ("FilterExpression", Shape.String);
    public static readonly (string, Shape) Names = (Placeholders.NamesParameter, Shape.Map(Shape.String));
    public static readonly (string, Shape) Values = (Placeholders.ValuesParameter, Shape.Attributes);

    public static readonly (string, Shape) Token = ("ClientRequestToken", Shape.String.Length(1, ItemLimits.TokenCharacters));

    public static readonly (string, Shape) ReturnValues =
        ("ReturnValues", Shape.OneOf("ALL_NEW", "UPDATED_OLD", "ALL_OLD", "NONE", "UPDATED_NEW"));

    public static readonly (string, Shape) Select =
        ("Select", Shape.OneOf("SPECIFIC_ATTRIBUTES", "COUNT", "ALL_ATTRIBUTES", "ALL_PROJECTED_ATTRIBUTES"));

    public static string ReadTableName(JsonElement json) => TableNames.Resolve(json.Text("TableName")!);

    public static Item ReadKey(JsonElement json) => JsonValueReader.ReadItem(json.GetProperty("Key"u8));

    public static CapacityDetail ReadCapacity(JsonElement json) => json.Text("ReturnConsumedCapacity") switch
    {
        "TOTAL" => CapacityDetail.Total,
        "INDEXES" => CapacityDetail.Indexes,
        _ => CapacityDetail.None,
    };

    /// <summary>Refuses a mixture of expressions and legacy parameters, and placeholders without an expression.</summary>
    public static void CheckStyle(JsonElement json, string[] expressions, string[] legacy)
    {
        var given = Present(json, expressions);
        if (given.Length > 0 && Present(json, legacy) is { Length: > 0 } mixed)
        {
            throw TableException.Validation("Can not use both expression and non-expression parameters in the same request: "
                + $"Non-expression parameters: {{{string.Join(", ", mixed)}}} "
                + $"Expression parameters: {{{string.Join(", ", given)}}}");
        }
        if (given.Length == 0 && json.Member(Placeholders.NamesParameter) is not null)
            throw TableException.Validation($"{Placeholders.NamesParameter} can only be specified when using expressions");
        if (json.Member(Placeholders.ValuesParameter) is null || Array.Exists(given, TakesValues)) return;
        if (Array.FindAll(expressions, TakesValues) is not { Length: > 0 } absent) return;
        throw TableException.Validation($"{Placeholders.ValuesParameter} can only be specified when using expressions: "
            + $"{string.Join(" and ", absent)} {(absent.Length > 1 ? "are" : "is")} null");
    }

    private static bool TakesValues(string expression) => expression != "ProjectionExpression";

    private static string[] Present(JsonElement json, string[] names)
    {
        string[] present = [];
        foreach (var name in names)
        {
            if (json.Member(name) is not null) present = [.. present, name];
        }
        return present;
    }
}
