using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Generated table operations, valid and invalid, get the same replies as from dynalite.</summary>
[Collection(nameof(PortNode))]
[Trait("Run", "Release")]
public sealed partial class GeneratedTableRequestsSpec(PortNode node, ITestOutputHelper output)
{
    private static readonly int Count = TestLength.Of(1_500, 20_000);

    /// <summary>Checks that AWS documents and dynalite lacks. They apply only to requests that dynalite accepts.</summary>
    private static readonly string[] Stricter =
        ["Some AttributeDefinitions are not used", "ProvisionedThroughput must be specified for index", "must have 1 to 255"];

    /// <summary>Members that differ by design: identities, and the states through which dynalite passes.</summary>
    private static readonly string[] Ignored =
    [
        "TableId", "CreationDateTime", "TableStatus", "IndexStatus", "TableThroughputModeSummary", "TableNames",
        "LastEvaluatedTableName",
    ];

    [Fact]
    public async Task Table_operations_get_the_same_replies_as_from_dynalite()
    {
        using var dynalite = await DynaliteServer.Start();
        var requests = new TableRequestGenerator(new Random(41));
        var differences = new List<string>();
        var outcomes = new List<string>();
        for (var number = 0; number < Count; number++)
        {
            var (operation, body) = requests.Next($"generated-{number}");
            var expected = await dynalite.Port.Send(operation, body);
            var actual = await node.Port.Send(operation, body);
            outcomes.Add(expected.Status == 200 ? "success" : expected.Error);
            if (!(AgreesWithToday(body, expected, actual) ?? Agree(expected, actual)))
                differences.Add($"{operation} {body}\n  dynalite: {expected.Body}\n  KvStore:  {actual.Body}");
        }
        output.WriteLine(
            $"{Count} requests, {outcomes.Count(one => one == "success")} accepted, {outcomes.Distinct().Count()} outcomes");
        Assert.True(differences.Count == 0, $"{differences.Count} differ:\n{string.Join('\n', differences.Take(8))}");
        Assert.InRange(outcomes.Count(one => one == "success"), Count / 50, Count / 2);
    }

    /// <summary>Judges a request whose error has changed in DynamoDB since dynalite was written; null for any other.</summary>
    private static bool? AgreesWithToday(string body, Answer expected, Answer actual)
    {
        if (Says(expected, "TableName must be at least 3"))
            return Says(actual, "at 'tableName' failed to satisfy constraint: Member must have length");
        if (Says(expected, "second KeySchemaElement") && TwoHashesInGlobalIndex().IsMatch(body)) return actual.Status < 500;
        if (JsonNode.Parse(body)!["ResourceArn"] is not JsonValue value || !value.TryGetValue(out string? arn)) return null;
        if (Says(expected, "ResourceNotFoundException")) return Says(actual, $"not found: ResourceArn: {arn} not found");
        if (arn.StartsWith("arn:", StringComparison.Ordinal)) return null;
        return Says(actual, arn.Length == 0 ? "Invalid TableArn" : "ARNs must start with") || Says(actual, "must not be null");

        static bool Says(Answer answer, string text) => answer.Error.Contains(text, StringComparison.Ordinal);
    }

    [GeneratedRegex("""GlobalSecondaryIndexes.*"HASH"\},\{[^}]*"KeyType":"HASH"\}""")]
    private static partial Regex TwoHashesInGlobalIndex();

    private static bool Agree(Answer expected, Answer actual)
    {
        if (expected.Status == 200 && actual.Status == 400)
            return Stricter.Any(message => actual.Error.Contains(message, StringComparison.Ordinal));
        // AWS's API model has the same KeySchemaElement for tables and indexes, but dynalite checks its enum only for tables.
        if (expected.Status == 400 && InvalidKeyTypeOfIndex().IsMatch(actual.Error)) return true;
        var wanted = JsonNode.Parse(expected.Body);
        // dynalite echoes this member of the request, which a TableDescription does not have.
        wanted?["TableDescription"]?.AsObject().Remove("BillingMode");
        return expected.Status == actual.Status && Includes(wanted, actual.Json);
    }

    [GeneratedRegex(@"SecondaryIndex\S+keyType' failed to satisfy constraint: Member must satisfy enum")]
    private static partial Regex InvalidKeyTypeOfIndex();

    /// <summary>DynamoDB's replies have members that dynalite's lack.</summary>
    private static bool Includes(JsonNode? expected, JsonNode? actual) => (expected, actual) switch
    {
        (JsonObject members, JsonObject) =>
            members.All(member => Ignored.Contains(member.Key) || Includes(member.Value, actual[member.Key])),
        (JsonArray one, JsonArray other) => one.Count == other.Count && one.Zip(other, Includes).All(isSame => isSame),
        _ => JsonNode.DeepEquals(expected, actual),
    };
}
