using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>Rewrites dynalite's replies where DynamoDB's have changed since, so that the comparison stays exact.</summary>
internal static partial class TodaysReplies
{
    private const string EmptyKey = "The AttributeValue for a key attribute", OnePerKey = "KeyConditionExpressions must only";

    /// <summary>Rewrites one of the <see cref="ComparableReplies"/>.</summary>
    public static string Of(string operation, JsonObject request, string reply)
    {
        if (ComparableReplies.IsError(reply)) return ErrorOf(operation, reply);
        if (operation is not ("Query" or "Scan")) return NoAttributes().Replace(reply, "{");

        // An empty page is charged like a missing item.
        var units = $"{request["ConsistentRead"]}" == "true" ? "1" : "0.5";
        return NoUnits().Replace(reply, zero => zero.Groups[1].Success && request["IndexName"] is not null
            ? zero.Value
            : zero.Value[..^1] + units);
    }

    private static string ErrorOf(string operation, string error)
    {
        if (operation == "Query") error = Limit().Replace(error, "Value at 'Limit'");
        error = NoKeys().Replace(error, "Value at 'RequestItems.$1.member.Keys'");
        return NoWrites().Replace(error, "Value '{$1=[]}'")
            .Replace("Value '{}' at 'requestItems'", "Value at 'RequestItems'", StringComparison.Ordinal)
            .Replace($"were invalid: {EmptyKey}", $"are not valid. {EmptyKey}", StringComparison.Ordinal)
            .Replace(OnePerKey, $"Invalid KeyConditionExpression: {OnePerKey}", StringComparison.Ordinal);
    }

    [GeneratedRegex(@"^\{Attributes:\{\},?")]
    private static partial Regex NoAttributes();

    [GeneratedRegex(@"(Table:\{)?CapacityUnits:0(?=[,}])")]
    private static partial Regex NoUnits();

    [GeneratedRegex("Value '[^']*' at 'limit'")]
    private static partial Regex Limit();

    [GeneratedRegex(@"Value '\[\]' at 'requestItems\.([^']+)\.member\.keys'")]
    private static partial Regex NoKeys();

    [GeneratedRegex("""Value '\{"([^"]+)":\[\]\}'""")]
    private static partial Regex NoWrites();
}
