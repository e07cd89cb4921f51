using System.Text;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Tables;

/// <summary>Recognizes the JSON documents that DynamoDB's tools read and write.</summary>
internal static class JsonForms
{
    /// <summary>The array in the reply of Scan or Query.</summary>
    public const string Items = "Items";

    public const string NoObject = "An array of values other than objects is not supported. Write each item as an object.";

    public const string UnknownLayout = "This layout of JSON is not supported. Write the items as an array or as lines, "
        + """each like {"id":"a"} or {"id":{"S":"a"}}.""";

    /// <summary>Whether a file begins like a document of DynamoDB, and not like any file of keys.</summary>
    public static bool BeginsLikeTable(string start)
    {
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(start), isFinalBlock: false, state: default);
        var name = "";
        var isTable = false;
        try
        {
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject) return false;
            while (reader.Read() && reader.CurrentDepth > 0)
            {
                if (reader.CurrentDepth == 1 && Columns.Bare(name) is "key" or "value") return false;
                switch (reader.CurrentDepth, name, reader.TokenType)
                {
                    case (1, "Item" or "Table" or "Keys", JsonTokenType.StartObject):
                    case (1, Items or WorkbenchModel.Tables or "TransactItems" or "KeySchema", JsonTokenType.StartArray):
                    case (3 or 4, "PutRequest" or "DeleteRequest", JsonTokenType.StartObject):
                        isTable = true;
                        break;
                    case (2, "type", JsonTokenType.String):
                        return false;
                }
                name = reader.TokenType == JsonTokenType.PropertyName ? Encoding.UTF8.GetString(reader.ValueSpan) : "";
            }
        }
        catch (JsonException)
        {
            // Decide from the text before the error, which the reader reports with its position.
        }
        return isTable;
    }

    /// <summary>Returns the text of an object's member; empty if there is none.</summary>
    public static string MemberText(this JsonElement json, string name) => $"{json.Member(name)}";

    /// <summary>Returns the elements of an array; none for any other value.</summary>
    public static IEnumerable<JsonElement> Elements(JsonElement? json) =>
        json is { ValueKind: JsonValueKind.Array } array ? array.EnumerateArray() : [];

    /// <summary>Returns the table in a line of an export, or in the reply of DescribeTable.</summary>
    public static JsonElement? DefinitionIn(JsonElement json) =>
        json.Member("Table") is { } table && table.Member("KeySchema") is not null ? table : null;

    public static bool IsWriteRequest(JsonElement json) =>
        (json.Member("PutRequest")?.Member("Item") ?? json.Member("DeleteRequest")?.Member("Key")) is not null;

    /// <summary>Returns the part of a BatchWriteItem request that maps the names of tables to their write requests.</summary>
    /// <param name="json">The request, or only that part.</param>
    /// <param name="hadRequests">Whether write requests have been split off it.</param>
    public static JsonElement? BatchIn(JsonElement json, bool hadRequests)
    {
        var tables = json.Member("RequestItems") ?? json.Member("UnprocessedItems") ?? json;
        return tables.ValueKind == JsonValueKind.Object
            && json.EnumerateObject().All(member => member.Value.ValueKind is not (JsonValueKind.String or JsonValueKind.Number)
                || member.Name is "ReturnConsumedCapacity" or "ReturnItemCollectionMetrics")
            && tables.EnumerateObject().All(table => table.Value.ValueKind == JsonValueKind.Array)
            && (hadRequests || tables.EnumerateObject().Any(table => Elements(table.Value).Any(IsWriteRequest)))
                ? tables
                : null;
    }

    /// <summary>Returns the name of the array of items in an object that is not itself an item.</summary>
    public static string? ArrayIn(JsonElement json) => json.Member(Items) is { ValueKind: JsonValueKind.Array } ? Items
        : json.GetPropertyCount() == 1 && json.EnumerateObject().First() is { Value.ValueKind: JsonValueKind.Array } only
            ? only.Name
            : null;

    /// <summary>Returns the item in a line of an export or in the reply of GetItem, or else the argument.</summary>
    public static JsonElement Unwrapped(JsonElement json) =>
        json.Member("Item") is { ValueKind: JsonValueKind.Object } item
        && json.EnumerateObject().All(member => member.Name is "Item" or "ConsumedCapacity" or "ResponseMetadata" or "$metadata")
            ? item
            : json;

    /// <summary>Returns the error for a document of a known kind that cannot be imported; null for any other.</summary>
    public static string? Unsupported(JsonElement json)
    {
        if (json.Member("Metadata")?.Member("WriteTimestampMicros") is not null)
            return "This is an incremental export, which lists changes and is not supported. Import a full export.";
        if (Elements(json.Member("Records")).FirstOrDefault().Member("dynamodb") is not null)
            return "The records of a stream are not supported. Import a scan or an export of the table.";
        if (json.Member("AWSTemplateFormatVersion") is { ValueKind: JsonValueKind.String })
            return "A CloudFormation template is not supported. Import the output of aws dynamodb describe-table.";
        if (json.Member(Items) is null && DefinitionIn(json) is null
            && Elements(TargetTable.Unwrapped(json).Member("KeySchema")).FirstOrDefault().Member("KeyType") is not null)
            return "This defines a table, and has no items. Pass it with --definition.";
        var action = json.Member("Put") ?? json.Member("Update") ?? json.Member("Delete") ?? json.Member("ConditionCheck");
        return action?.Member("TableName") is not null || json.Member("TransactItems") is { ValueKind: JsonValueKind.Array }
            ? "A transaction is not supported. Send it with aws dynamodb transact-write-items."
            : null;
    }
}
