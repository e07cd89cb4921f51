using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.DynamoDb.Server.Tests;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>
/// Sends a request, and returns its replies as text without what DynamoDB leaves open: the order of an object's members,
/// of a scan, of a batch's items, and of entries with equal index keys.
/// </summary>
internal static class ComparableReplies
{
    private const string SyntaxError = "Syntax error; ";

    public static async Task<string> Of(Endpoint port, string operation, string request, ComparedTable[] tables)
    {
        var answer = await port.Send(operation, request);
        var reply = answer.Json;
        if (answer.Status != 200) return $"{answer.Status} {Text(WithoutSyntaxDetail(reply))}";
        if (operation is "Query" or "Scan") return await AllPages(port, operation, JsonNode.Parse(request)!, reply, tables);
        foreach (var (table, items) in reply["Responses"]?.AsObject().ToList() ?? [])
            reply["Responses"]![table] = Unordered(items!.AsArray());
        if (reply["ConsumedCapacity"] is JsonArray capacities) reply["ConsumedCapacity"] = Unordered(capacities);
        return Text(reply);
    }

    public static bool IsError(string reply) => reply is ['4' or '5', _, _, ' ', '{', ..];

    private static async Task<string> AllPages(
        Endpoint port, string operation, JsonNode request, JsonNode first, ComparedTable[] tables)
    {
        List<JsonNode> pages = [first];
        while (Advance(request, pages[^1]))
        {
            var answer = await port.Send(operation, request.ToJsonString());
            Assert.True(answer.Status == 200 && pages.Count < 1000, $"{request.ToJsonString()}: {answer}");
            pages.Add(answer.Json);
        }
        if (operation == "Query" && request["IndexName"] is null) return string.Join('\n', pages.Select(Text));

        var items = pages.SelectMany(page => page["Items"]?.AsArray() ?? []).ToList();
        var summary =
            $"{pages.Sum(page => (int)page["Count"]!)} of {pages.Sum(page => (int)page["ScannedCount"]!)}: {Unordered(items)}";
        if (request["TotalSegments"] is not null) return summary;
        var sizes = pages.Select(page => $"{page["ScannedCount"]}/{page["LastEvaluatedKey"]?.AsObject().Count}");
        summary += $" in pages of {string.Join(',', sizes)}";
        if (pages.Count == 1) summary += $" for {Text(first["ConsumedCapacity"])}";
        if (operation == "Scan") return summary;
        var index = tables.Single(table => table.Name == (string?)request["TableName"]).Indexes
            .Single(one => one.Name == (string?)request["IndexName"]);
        return $"{summary} ordered {string.Join(',', items.Select(item => Text(item![index.KeyNames[^1]])))}";
    }

    /// <summary>Changes a request to that of the next page or segment; false after the last.</summary>
    private static bool Advance(JsonNode request, JsonNode page)
    {
        request["ExclusiveStartKey"] = page["LastEvaluatedKey"]?.DeepClone();
        if (page["LastEvaluatedKey"] is not null) return true;
        if (request["Segment"] is not { } segment || (int)segment + 1 == (int)request["TotalSegments"]!) return false;
        request["Segment"] = (int)segment + 1;
        return true;
    }

    private static JsonNode WithoutSyntaxDetail(JsonNode error)
    {
        var message = (string?)error["message"] ?? "";
        if (message.StartsWith("Invalid ", StringComparison.Ordinal) && message.Split(SyntaxError) is [var start, _, ..])
            error["message"] = start + SyntaxError;
        return error;
    }

    private static string Unordered(IEnumerable<JsonNode?> nodes) =>
        string.Join(',', nodes.Select(Text).Order(StringComparer.Ordinal));

    private static string Text(JsonNode? node) => node switch
    {
        JsonObject members =>
            $"{{{string.Join(',', members.Select(pair => $"{pair.Key}:{Text(pair.Value)}").Order(StringComparer.Ordinal))}}}",
        JsonArray elements => $"[{string.Join(',', elements.Select(Text))}]",
        _ => node?.GetValueKind() == JsonValueKind.String ? $"'{node}'" : $"{node}",
    };
}
