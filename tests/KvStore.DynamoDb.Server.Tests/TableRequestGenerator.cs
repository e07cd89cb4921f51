using System.Text.Json.Nodes;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>
/// Generates table operations by damaging valid ones. It avoids what dynalite cannot judge: nulls in lists, which end its
/// process, the members that it ignores, and an index action without throughput, which AWS's documentation allows.
/// </summary>
internal sealed class TableRequestGenerator(Random random)
{
    private const string Throughput = "'ProvisionedThroughput':{'WriteCapacityUnits':2,'ReadCapacityUnits':1}";
    private const string OneTag = ",'Tags':[{'Key':'a','Value':'b'}],'TagKeys':['a']";

    private static readonly string[] Values =
        ["1", "1.5", "true", "''", "'a'", "'b'", "'a;'", "'abc;'", "'HASH'", "'RANGE'", "'INCLUDE'", "'first'", "[]", "{}"];

    public (string Operation, string Body) Next(string name)
    {
        var arn = Pick(
            "x", "", "a:b:c:d:e:f/g", $"arn:aws:dynamodb:us-east-1:000000000000:table/{Pick(name, "a", "abc/index/x")}");
        var (operation, text) = random.Next(12) switch
        {
            0 => (Pick("DescribeTable", "DeleteTable", "DescribeTimeToLive"), $"'TableName':'{name}'"),
            1 => ("ListTables", $"'Limit':{Pick("0", "1", "100", "101")},'ExclusiveStartTableName':'zzz'"),
            2 => (Pick("TagResource", "UntagResource", "ListTagsOfResource"),
                $"'ResourceArn':'{arn}'{Pick("", ",'Tags':[],'TagKeys':[]", OneTag)}"),
            3 or 4 => ("UpdateTable", Update(name)),
            _ => ("CreateTable", Create(name)),
        };
        var json = Parse($"{{{text}}}");
        // dynalite does not validate tags.
        var damages = operation is "TagResource" or "UntagResource" ? 0 : random.Next(4);
        for (; damages > 0; damages--) Damage(json, isUpdate: operation == "UpdateTable");
        // A damaged name that is still valid would meet the table of an earlier request.
        if ($"{json["TableName"]}" is "HASH" or "RANGE" or "INCLUDE" or "first" && json["TableName"] is JsonValue)
            json["TableName"] = name;
        return (operation, json.ToJsonString());
    }

    private static JsonNode Parse(string text) => JsonNode.Parse(text.Replace('\'', '"'))!;

    private static IEnumerable<JsonNode> Descendants(JsonNode node) =>
        (node is JsonObject members ? members.Select(member => member.Value) : node as JsonArray ?? [])
        .SelectMany(child => Descendants(child!).Prepend(child!));

    private static string Key(string hash, string? range) => $"'KeySchema':[{{'AttributeName':'{hash}','KeyType':'HASH'}}"
        + (range is null ? "]" : $",{{'AttributeName':'{range}','KeyType':'RANGE'}}]");

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private string Create(string name)
    {
        var isOnDemand = random.Next(2) == 0;
        var locals = Pick(0, 0, 0, 1, 2, 6);
        var globals = Pick(0, 0, 0, 1, 1, 2, 2, 21);
        var attributes = (locals + globals > 0 ? "abc" : "ab")
            .Select(attribute => $"{{'AttributeName':'{attribute}','AttributeType':'{Pick("S", "N", "B")}'}}");
        var throughput = isOnDemand == (random.Next(15) == 0) ? $",{Throughput}" : "";
        return $"'TableName':'{name}','AttributeDefinitions':[{string.Join(',', attributes)}],{Key("a", "b")}{throughput}"
            + (isOnDemand ? ",'BillingMode':'PAY_PER_REQUEST'" : Pick("", ",'BillingMode':'PROVISIONED'"))
            + Indexes("Local", locals, () => Key("a", "c"))
            + Indexes("Global", globals, () => Key("c", random.Next(2) == 0 ? null : "a") + throughput);
    }

    private string Indexes(string kind, int count, Func<string> members) => count == 0 ? "" : $",'{kind}SecondaryIndexes':["
        + string.Join(',', Enumerable.Range(0, count).Select(number =>
            $"{{'IndexName':'{(random.Next(12) == 0 ? "first" : $"{kind}{number}")}',{members()},{Projection()}}}"))
        + "]";

    private string Projection() =>
        "'Projection':{'ProjectionType':" + Pick("'ALL'}", "'KEYS_ONLY'}", "'INCLUDE','NonKeyAttributes':['x']}");

    private string Update(string name)
    {
        var actions = Enumerable.Range(0, random.Next(3)).Select(number => number == 0
            ? Pick($"{{'Create':{{'IndexName':'first',{Key("c", null)},{Projection()},{Throughput}}}}}",
                "{'Delete':{'IndexName':'first'}}")
            : $"{{'Update':{{'IndexName':'{Pick("first", "second")}',{Throughput}}}}}");
        return $"'TableName':'{name}','GlobalSecondaryIndexUpdates':[{string.Join(',', actions)}]{Pick("", $",{Throughput}")}"
            + Pick("", ",'BillingMode':'PAY_PER_REQUEST'", ",'BillingMode':'PROVISIONED'");
    }

    private void Damage(JsonNode json, bool isUpdate)
    {
        var all = Descendants(json).ToList();
        if (all.Count == 0) return;
        var victim = all[random.Next(all.Count)];
        var parent = victim.Parent!;
        var value = victim.GetValueKind() == System.Text.Json.JsonValueKind.Number
            ? Pick("0", "-1", "1000000000001", "'1'")
            : Pick(Values);
        var isAction = isUpdate && parent is JsonObject && victim.GetPropertyName() is "Create" or "Update";
        var keeps = isUpdate && parent is JsonObject && victim.GetPropertyName() == "ProvisionedThroughput";
        if (isAction && value == "{}") return;
        if (keeps || random.Next(3) > 0) victim.ReplaceWith(Parse(value));
        else if (parent is JsonArray list) list.Remove(victim);
        else parent.AsObject().Remove(victim.GetPropertyName());
    }
}
