using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>Damages requests at random places, to compare the errors and their precedence.</summary>
internal sealed partial class Mutations(GeneratedValues values)
{
    private static readonly string[] OtherJson = ["true", "false", "0", "-1", "1.5", "\"\"", "\"a!\"", "[]", "{}"];

    private static readonly string[] Tokens =
    [
        "(", ")", ",", ".", "=", "<", "+", "AND", "OR", "IN", "BETWEEN", "SET", "REMOVE", "ADD", "name", "s1", "m", "m.x", "m[0]",
        "#n0",
        "#absent", ":v0", ":v1", ":absent", "size", "contains", "attribute_exists", "attribute_type", "begins_with",
        "if_not_exists",
        "list_append", "unknown1", "size(s1)", "attribute_exists(s1)", "(s1)", "((s1))", "!", "",
    ];

    private static readonly (string Name, string Json)[] Members =
    [
        ("ExpressionAttributeNames", """{"#n0":"s1","#spare":"s2"}"""), ("ExpressionAttributeNames", """{"n":"s1"}"""),
        ("ExpressionAttributeValues", """{":v0":{"S":"a"},":spare":{"N":"1"}}"""), ("ExpressionAttributeValues", """{"v":{}}"""),
        ("ProjectionExpression", "\"s1\""), ("FilterExpression", "\"s1 = s1\""), ("ConditionExpression", "\"((s1 = s2))\""),
        ("KeyConditionExpression", "\"pk = sk\""), ("UpdateExpression", "\"REMOVE m.x, m[0] REMOVE l\""),
        ("AttributesToGet", """["s1"]"""), ("Expected", """{"s1":{"Exists":true}}"""), ("AttributeUpdates", """{"s1":{}}"""),
        ("Expected", """{"s1":{"Exists":false,"ComparisonOperator":"EQ"}}"""), ("ConditionalOperator", "\"AND\""),
        ("Expected", """{"s1":{"Value":{"S":"a"},"AttributeValueList":[]}}"""), ("ReturnValues", "\"ALL_NEW\""),
        ("Expected", """{"s1":{"Exists":false,"Value":{"S":"a"}}}"""), ("Segment", "7"), ("TotalSegments", "3"),
        ("QueryFilter", """{"s1":{"ComparisonOperator":"LT","AttributeValueList":[{"SS":["a"]}]}}"""), ("Limit", "0"),
        ("ReturnItemCollectionMetrics", "\"ALL\""),
    ];

    public void Apply(JsonObject request)
    {
        for (var left = values.OneOf(1, 1, 2, 3); left > 0; left--) ApplyOne(request);
    }

    private void ApplyOne(JsonObject request)
    {
        var nodes = Descendants(request).ToList();
        var expressions =
            nodes.FindAll(node => node is JsonValue && node.GetPath().EndsWith("Expression", StringComparison.Ordinal));
        var attributes =
            nodes.FindAll(node => node is JsonObject { Count: 1 } one && GeneratedValues.Types.Contains(one.GetAt(0).Key));
        switch (nodes.Count == 0 ? 0 : values.Random.Next(10))
        {
            case 0:
                var (name, json) = values.OneOf(Members);
                request[name] = JsonNode.Parse(json);
                break;
            case 1 when attributes.Count > 0:
                values.OneOf(attributes).ReplaceWith(values.InvalidValue());
                break;
            case 2:
                var removed = values.OneOf(nodes);
                if (removed.Parent is JsonArray list) list.Remove(removed);
                else removed.Parent!.AsObject().Remove(removed.GetPropertyName());
                break;
            case > 4 when expressions.Count > 0:
                var expression = values.OneOf(expressions);
                expression.ReplaceWith(Damaged(expression.ToString()));
                break;
            default:
                var replaced = values.OneIn(2) ? request.GetAt(values.Random.Next(request.Count)).Value! : values.OneOf(nodes);
                replaced.ReplaceWith(JsonNode.Parse(values.OneOf(OtherJson)));
                break;
        }
    }

    /// <summary>Mostly replaces a word, which keeps the syntax intact and reaches the later checks.</summary>
    private string Damaged(string expression)
    {
        var matches = (values.OneIn(4) ? AnyToken() : Word()).Matches(expression);
        if (matches.Count == 0) return expression;
        var match = values.OneOf<Match>(matches);
        return $"{expression[..match.Index]} {values.OneOf(Tokens)} {expression[(match.Index + match.Length)..]}".Trim();
    }

    private static IEnumerable<JsonNode> Descendants(JsonNode node) =>
        (node is JsonObject map ? map.Select(pair => pair.Value) : node as JsonArray ?? []).OfType<JsonNode>()
        .SelectMany(child => Descendants(child).Prepend(child));

    [GeneratedRegex(@"[#:]?\w+|\S")]
    private static partial Regex AnyToken();

    [GeneratedRegex(@"[#:]?[a-z]\w*")]
    private static partial Regex Word();
}
