using System.Text.Json.Nodes;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>A table of the comparison. Its keys are named pk and sk, and the first letter of an index key is its type.</summary>
internal sealed record ComparedTable(string Name, string PartitionType, string? SortType, params ComparedIndex[] Indexes)
{
    public static ComparedTable[] All(string prefix) =>
    [
        new($"{prefix}-plain", "N", null),
        new($"{prefix}-binary", "B", "B"),
        new($"{prefix}-numbers", "S", "N", new("local-all", "pk", "b1", "ALL"), new("global-keys", "b1", "n1", "KEYS_ONLY")),
        new($"{prefix}-strings", "S", "S", new("local-keys", "pk", "n1", "KEYS_ONLY"), new("local-some", "pk", "s1", "INCLUDE"),
            new("global-all", "n1", "s1", "ALL"), new("global-some", "s1", null, "INCLUDE"), new("inverted", "sk", "pk", "ALL")),
    ];

    public string[] KeyNames => SortType is null ? ["pk"] : ["pk", "sk"];

    public string TypeOf(string key) => key == "pk" ? PartitionType : key == "sk" ? SortType! : key[..1].ToUpperInvariant();

    public JsonObject CreateRequest()
    {
        var keys = KeyNames.Concat(Indexes.SelectMany(index => index.KeyNames)).Distinct();
        var request = new JsonObject
        {
            ["TableName"] = Name, ["BillingMode"] = "PAY_PER_REQUEST", ["KeySchema"] = Schema(KeyNames),
            ["AttributeDefinitions"] =
                new JsonArray(
                    [.. keys.Select(key => new JsonObject { ["AttributeName"] = key, ["AttributeType"] = TypeOf(key) })]),
        };
        foreach (var kind in Indexes.GroupBy(index => index.IsLocal ? "LocalSecondaryIndexes" : "GlobalSecondaryIndexes"))
            request[kind.Key] = new JsonArray([.. kind.Select(Describe)]);
        return request;
    }

    private static JsonObject Describe(ComparedIndex index)
    {
        var projection = new JsonObject { ["ProjectionType"] = index.Projection };
        if (index.Projection == "INCLUDE") projection["NonKeyAttributes"] = new JsonArray("s2", "m");
        return new JsonObject { ["IndexName"] = index.Name, ["KeySchema"] = Schema(index.KeyNames), ["Projection"] = projection };
    }

    private static JsonArray Schema(string[] keys) =>
        new([.. keys.Select((key, i) => new JsonObject { ["AttributeName"] = key, ["KeyType"] = i == 0 ? "HASH" : "RANGE" })]);
}

internal sealed record ComparedIndex(string Name, string Partition, string? Sort, string Projection)
{
    public bool IsLocal => Partition == "pk";

    public string[] KeyNames => Sort is null ? [Partition] : [Partition, Sort];
}
