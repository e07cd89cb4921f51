using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>The shapes that several table operations share.</summary>
internal static class TableShapes
{
    public static readonly (string, Shape) TableName = ("TableName", Shape.TableName.Required());
    public static readonly (string, Shape) IndexName = ("IndexName", Shape.Name.Required());
    public static readonly (string, Shape) BillingMode = ("BillingMode", Shape.OneOf("PROVISIONED", TableSettings.OnDemand));
    public static readonly (string, Shape) TableClass = ("TableClass", Shape.OneOf("STANDARD", "STANDARD_INFREQUENT_ACCESS"));
    public static readonly (string, Shape) DeletionProtection = ("DeletionProtectionEnabled", Shape.Boolean);

    public static readonly Shape AttributeDefinitions = Shape.List(Shape.Structure(
        "AttributeDefinition",
        ("AttributeName", Shape.String.Required()), ("AttributeType", Shape.OneOf("B", "N", "S").Required())).Required());

    public static readonly (string, Shape) KeySchema = ("KeySchema", Shape.List(Shape.Structure(
            "KeySchemaElement", ("AttributeName", Shape.String.Required()), ("KeyType", Shape.OneOf("HASH", "RANGE").Required()))
        .Required()).Required().Length(1, 2));

    public static readonly (string, Shape) GlobalKeySchema =
        ("KeySchema", KeySchema.Item2.Length(1, 2 * KvStore.DynamoDb.Tables.Definitions.KeySchema.MaxAttributes));

    public static readonly (string, Shape) Projection = ("Projection", Shape.Structure(
        "Projection",
        ("ProjectionType", Shape.OneOf("ALL", "INCLUDE", "KEYS_ONLY")),
        ("NonKeyAttributes", Shape.List(Shape.String.Required()).Length(1, ApiLimits.NonKeyAttributesOfIndex))).Required());

    public static readonly (string, Shape) Provisioned = ("ProvisionedThroughput", Shape.Structure(
        "ProvisionedThroughput",
        ("WriteCapacityUnits", Shape.Long.Required().Range(1)), ("ReadCapacityUnits", Shape.Long.Required().Range(1))));

    public static readonly (string, Shape) OnDemand = ("OnDemandThroughput", Shape.Structure(
        "OnDemandThroughput", ("MaxReadRequestUnits", Shape.Long), ("MaxWriteRequestUnits", Shape.Long)));

    public static readonly (string, Shape) Warm = ("WarmThroughput", Shape.Structure(
        "WarmThroughput", ("ReadUnitsPerSecond", Shape.Long), ("WriteUnitsPerSecond", Shape.Long)));

    public static readonly (string, Shape) Encryption =
        ("SSESpecification", Shape.Structure("SSESpecification", ("Enabled", Shape.Boolean)));

    public static readonly Shape Tags = Shape.List(Shape.Structure(
        "Tag",
        ("Key", Shape.String.Required().Length(1, ApiLimits.TagKeyLength)),
        ("Value", Shape.String.Required().Length(0, ApiLimits.TagValueLength))).Required());

    /// <summary>A request that only names a table.</summary>
    public static readonly Shape NameOnly = Shape.Structure("DescribeTableInput", TableName);

    /// <summary>Validates a table operation, and returns the name of its table.</summary>
    /// <exception cref="TableException">The request is invalid.</exception>
    public static string Validate(Shape shape, JsonElement json)
    {
        TypeCheck.Run(shape, json);
        var name = TableNames.Resolve(json.Text("TableName")
            ?? throw TableException.Validation("The parameter 'TableName' is required but was not present in the request"));
        ConstraintCheck.Run(shape, json);
        return name;
    }

    /// <summary>Returns the elements of a list; none if it is absent.</summary>
    public static List<JsonElement> Elements(this JsonElement json, string name) =>
        json.Member(name) is { } list ? [.. list.EnumerateArray()] : [];
}
