using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using static KvStore.DynamoDb.Tables.Administration.TableShapes;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>Validates CreateTable, with DynamoDB's checks in their order.</summary>
internal static class CreateTableRequest
{
    private const string Local = "LocalSecondaryIndexes", Global = "GlobalSecondaryIndexes";

    private static readonly Shape Input = Shape.Structure(
        "CreateTableInput", ("AttributeDefinitions", AttributeDefinitions.Required()), TableName, BillingMode, Provisioned,
        TableShapes.KeySchema,
        (Local, Shape.List(
            Shape.Structure("LocalSecondaryIndex", IndexName, TableShapes.KeySchema, Projection).Required())),
        (Global, Shape.List(Shape.Structure(
            "GlobalSecondaryIndex", IndexName, GlobalKeySchema, Projection, Provisioned, OnDemand, Warm).Required())),
        OnDemand, Warm, TableClass, DeletionProtection, StreamSpecification.Member, Encryption, ("Tags", Tags));

    /// <summary>Returns the definition, without the ids and the time that the catalogue assigns.</summary>
    /// <exception cref="TableException">The request is invalid.</exception>
    public static TableDefinition Parse(JsonElement json)
    {
        var name = Validate(Input, json);
        var settings = TableSettings.OfTable(json);
        TableSettings.CheckThroughput(settings, settings.IsOnDemand());
        if (!settings.IsOnDemand() && !settings.HasThroughput())
            throw TableException.InvalidParameter(
                "ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED");
        var attributes = SchemaReader.Attributes(json);
        var keyCount = json.Elements("KeySchema").Count;
        if (keyCount > attributes.Count)
            throw TableException.Validation("Invalid KeySchema: Some index key attribute have no definition");
        var table = new TableDefinition(0, name, SchemaReader.Key(json, attributes))
        {
            AttributeDefinitions = attributes,
            Settings = settings,
            DeletionProtection = json.Flag("DeletionProtectionEnabled") == true,
        };
        if (json.Member(Local) is null && json.Member(Global) is null && keyCount != attributes.Count)
            throw TableException.InvalidParameter("Number of attributes in KeySchema does not exactly match number of "
                + "attributes defined in AttributeDefinitions");
        table = AddIndexes(AddIndexes(table, json, isGlobal: false), json, isGlobal: true);
        if (SchemaReader.KeyAttributes(table) is var used && used.Count != attributes.Count)
            throw TableException.InvalidParameter("Some AttributeDefinitions are not used. "
                + $"AttributeDefinitions: {SchemaReader.Names(attributes)}, keys used: {SchemaReader.Names(used)}");
        TableSettings.CheckIndexesHaveThroughput(table);
        SchemaReader.CheckLimits(table);
        TableSettings.CheckSupported(json);
        return TagRequests.Add(table with { Stream = StreamSpecification.Read(json) }, TagRequests.Read(json));
    }

    private static TableDefinition AddIndexes(TableDefinition table, JsonElement json, bool isGlobal)
    {
        var member = isGlobal ? Global : Local;
        if (json.Member(member) is null) return table;
        var elements = json.Elements(member);
        var indexes = table.Indexes.ToList();
        if (elements.Count == 0) throw TableException.InvalidParameter($"List of {member} is empty");
        if (!isGlobal && table.Key.Sort is null)
            throw TableException.InvalidParameter(
                "Table KeySchema does not have a range key, which is required when specifying a LocalSecondaryIndex");
        // An index's own error precedes the error about their number. The bound limits the work for a huge list.
        foreach (var element in elements.Take(2 * ApiLimits.GlobalIndexes))
        {
            var index = SchemaReader.Index(element, table.AttributeDefinitions, table.Key, isGlobal);
            if (indexes.Exists(other => other.Name == index.Name))
                throw TableException.InvalidParameter($"Duplicate index name: {index.Name}");
            if (table.Settings.IsOnDemand()) TableSettings.CheckNoThroughput(index.Name, index.Settings);
            indexes.Add(index);
        }
        if (elements.Count <= (isGlobal ? ApiLimits.GlobalIndexes : ApiLimits.LocalIndexes))
            return table with { Indexes = indexes };
        throw TableException.InvalidParameter(isGlobal
            ? $"GlobalSecondaryIndex count exceeds the per-table limit of {ApiLimits.GlobalIndexes}"
            : $"Number of LocalSecondaryIndexes exceeds per-table limit of {ApiLimits.LocalIndexes}");
    }
}
