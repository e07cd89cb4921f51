using System.Text.Json;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.Transfer.Tables;

/// <summary>Reads a data model of NoSQL Workbench. The cluster validates the definitions that it yields.</summary>
internal static class WorkbenchModel
{
    /// <summary>The member that lists a model's tables.</summary>
    public const string Tables = "DataModel";

    /// <summary>Deeper than any document that has been parsed.</summary>
    private static readonly JsonSerializerOptions AnyDepth = new() { MaxDepth = 128 };

    public static bool IsModel(JsonElement json) => TablesOf(json).Any(table => table.Member("KeyAttributes") is not null);

    public static IEnumerable<JsonElement> TablesOf(JsonElement model) => JsonForms.Elements(model.Member(Tables));

    /// <summary>Returns the sample data of a table's facets, and its own.</summary>
    public static IEnumerable<JsonElement> ItemsOf(JsonElement table) =>
        JsonForms.Elements(table.Member("TableFacets")).Append(table)
            .SelectMany(owner => JsonForms.Elements(owner.Member("TableData")));

    /// <summary>Returns a table as a request of CreateTable. A model has one throughput for a table and its indexes.</summary>
    public static JsonElement DefinitionOf(JsonElement table)
    {
        var indexes = JsonForms.Elements(table.Member("GlobalSecondaryIndexes")).ToList();
        var throughput = table.Member("ProvisionedCapacitySettings")?.Member("ProvisionedThroughput");
        var request = new
        {
            TableName = table.Member("TableName"),
            KeySchema = SchemaOf(table),
            AttributeDefinitions = indexes.Prepend(table).SelectMany(KeyOf)
                .Select(part => new { AttributeName = part.Name, AttributeType = part.Type }).Distinct(),
            BillingMode = throughput is null ? null : table.Member("BillingMode"),
            ProvisionedThroughput = throughput,
            GlobalSecondaryIndexes = indexes.Select(index => new
            {
                IndexName = index.Member("IndexName"),
                KeySchema = SchemaOf(index),
                Projection = ProjectionOf(index.Member("Projection")),
                ProvisionedThroughput = throughput,
            }),
        };
        return JsonSerializer.SerializeToElement(request, AnyDepth);
    }

    private static Dictionary<string, object?> ProjectionOf(JsonElement? projection)
    {
        var type = projection?.Member("ProjectionType")?.ToString() ?? "ALL";
        var members = new Dictionary<string, object?> { ["ProjectionType"] = type };
        if (type == "INCLUDE") members["NonKeyAttributes"] = projection?.Member("NonKeyAttributes");
        return members;
    }

    private static IEnumerable<object> SchemaOf(JsonElement owner) =>
        KeyOf(owner).Select(part => new { AttributeName = part.Name, KeyType = part.Role });

    private static IEnumerable<(string Name, string Type, string Role)> KeyOf(JsonElement owner)
    {
        foreach (var (member, role) in new[] { ("PartitionKey", "HASH"), ("SortKey", "RANGE") })
        {
            if (owner.Member("KeyAttributes")?.Member(member) is not { } key) continue;
            foreach (var part in key.ValueKind == JsonValueKind.Array ? JsonForms.Elements(key) : [key])
                yield return ($"{part.Member("AttributeName")}", $"{part.Member("AttributeType")}", role);
        }
    }
}
