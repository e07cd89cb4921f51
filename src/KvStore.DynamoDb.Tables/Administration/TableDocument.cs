using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>
/// A table in the HTTP API and in exports: DynamoDB's TableDescription with the tags and the time to live, which it lacks.
/// </summary>
internal static class TableDocument
{
    private const string Expiry = "TimeToLiveSpecification", Throughput = "ProvisionedThroughput";

    /// <summary>Deeper than any request that has been parsed.</summary>
    private static readonly JsonSerializerOptions AnyDepth = new() { MaxDepth = 128 };

    private static readonly Shape ExpiryInput = Shape.Structure("Table", (Expiry, Shape.Structure(
        Expiry, ("Enabled", Shape.Boolean.Required()),
        ("AttributeName", Shape.String.Required().Length(1, ApiLimits.AttributeNameLength)))));

    public static JsonObject Of(TableDefinition table, TableCounts counts)
    {
        var document = TableDescription.Of(table, index => index is null ? counts.Table : counts.Of(index));
        if (table.TimeToLiveAttribute is { } attribute)
            document[Expiry] = ReplyJson.Object(("Enabled", true), ("AttributeName", attribute));
        if (table.Tags.Count > 0)
            document["Tags"] = ReplyJson.List(table.Tags.Select(tag => ReplyJson.Object(("Key", tag.Key), ("Value", tag.Value))));
        return document;
    }

    /// <exception cref="TableException">The name is invalid.</exception>
    public static string CheckName(string name) =>
        TableShapes.Validate(TableShapes.NameOnly, JsonSerializer.SerializeToElement(new { TableName = name }));

    /// <summary>Checks that a definition from a backup is of a table that clients can address and describe.</summary>
    /// <exception cref="TableException">It is not.</exception>
    public static void CheckSaved(TableDefinition table)
    {
        foreach (var name in table.Indexes.Select(index => index.Name).Append(table.Name)) CheckName(name);
        if (table.Indexes.Count > ApiLimits.GlobalIndexes + ApiLimits.LocalIndexes
            || table.Indexes.CountBy(index => index.Name).Any(name => name.Value > 1)
            || !table.Indexes.SelectMany(index => index.Settings.Values).Concat(table.Settings.Values).All(IsJson))
            throw TableException.Validation(
                $"the definition of table '{table.Name}' is invalid. Nothing was changed. Restore another backup.");

        static bool IsJson(string text)
        {
            try
            {
                _ = JsonSerializer.Deserialize<JsonElement>(text, AnyDepth);
                return true;
            }
            catch (JsonException)
            {
                return false;
            }
        }
    }

    /// <summary>Reads a document, the reply of DescribeTable or the request of CreateTable, and gives the table a name.</summary>
    /// <exception cref="TableException">CreateTable would refuse the table.</exception>
    public static TableDefinition Parse(string name, JsonElement json, EchoedProtection? protection = null)
    {
        if ((json.Member("Table") ?? json.Member("TableDescription")) is { ValueKind: JsonValueKind.Object } inner) json = inner;
        var table = CreateTableRequest.Parse(JsonSerializer.SerializeToElement(RequestOf(name, json), AnyDepth));
        table = (protection ?? EchoedProtection.Refused).WithEncryption(table, json);
        ExpiryInput.Validate(json);
        return json.Member(Expiry) is { } expiry && expiry.Flag("Enabled") == true
            ? table with { TimeToLiveAttribute = expiry.Text("AttributeName") }
            : table;
    }

    /// <summary>A description has summaries in place of two parameters, and a throughput of zero in on-demand mode.</summary>
    private static Dictionary<string, object?> RequestOf(string name, JsonElement json)
    {
        var mode = json.Member("BillingMode") ?? json.Member("BillingModeSummary")?.Member("BillingMode");
        var isOnDemand = mode is null ? json.Member(Throughput) is null : Is(mode, TableSettings.OnDemand);
        var request = Copy(json);
        request["TableName"] = name;
        // A stream would record the import itself.
        request.Remove(StreamSpecification.Name);
        request["BillingMode"] = isOnDemand ? TableSettings.OnDemand : (object?)mode;
        request["TableClass"] = json.Member("TableClass") ?? json.Member("TableClassSummary")?.Member("TableClass");
        var keys = ListOf(json, "KeySchema");
        var isTrimmed = false;
        foreach (var member in (string[])["LocalSecondaryIndexes", "GlobalSecondaryIndexes"])
        {
            if (json.Member(member) is not { ValueKind: JsonValueKind.Array }) continue;
            var indexes = ListOf(json, member);
            isTrimmed |= indexes.RemoveAll(index => Is(index.Member("IndexStatus"), "DELETING")) > 0;
            request[member] = indexes.Count > 0 ? indexes.ConvertAll(Copy) : null;
            keys.AddRange(indexes.SelectMany(index => ListOf(index, "KeySchema")));
        }
        if (isTrimmed)
            request["AttributeDefinitions"] = ListOf(json, "AttributeDefinitions")
                .FindAll(attribute => keys.Exists(key => NameIn(key) == NameIn(attribute)));
        return request;

        Dictionary<string, object?> Copy(JsonElement part) => part.ValueKind != JsonValueKind.Object ? [] : part.Entries()
            .Where(entry => !isOnDemand || entry.Key != Throughput)
            .ToDictionary(entry => entry.Key, object? (entry) => entry.Value);
    }

    private static string? NameIn(JsonElement json) => json.Member("AttributeName")?.ToString();

    private static bool Is(JsonElement? json, string text) =>
        json is { ValueKind: JsonValueKind.String } value && value.ValueEquals(text);

    private static List<JsonElement> ListOf(JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.Array } list ? [.. list.EnumerateArray()] : [];
}
