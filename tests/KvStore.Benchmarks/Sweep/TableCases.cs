using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Sweep;

/// <summary>The DynamoDB operations of the sweep, on a table whose items share one partition key.</summary>
internal sealed class TableCases(DynamoDbConnection connection, int size)
{
    private const int BatchItems = 25;

    private string Table => $"\"TableName\":\"items{size}\"";

    private string AnyKey => KeyOf(Random.Shared.Next(size));

    public IEnumerable<SweepCase> All()
    {
        connection.Call("CreateTable", $$"""
            { {{Table}}, "BillingMode":"PAY_PER_REQUEST",
              "KeySchema":[{"AttributeName":"p","KeyType":"HASH"},{"AttributeName":"s","KeyType":"RANGE"}],
              "AttributeDefinitions":[{"AttributeName":"p","AttributeType":"S"},{"AttributeName":"s","AttributeType":"N"}] }
            """);
        WriteAll(size, key => $$"""{"PutRequest":{"Item":{ {{key}}, "v":{"S":"{{RedisData.Value}}"} } } }""");
        const string Increment = """ "UpdateExpression":"ADD n :one", "ExpressionAttributeValues":{":one":{"N":"1"}} """;
        const string FirstTen =
            """ "Limit":10, "KeyConditionExpression":"p = :p", "ExpressionAttributeValues":{":p":{"S":"a"}} """;

        yield return Of("PutItem", RedisCases.SetField, () => $"{Table}, \"Item\":{{ {AnyKey} }}");
        yield return Of("GetItem", RedisCases.GetField, () => $"{Table}, \"Key\":{{ {AnyKey} }}, \"ConsistentRead\":true");
        yield return Of("UpdateItem", RedisCases.SetField, () => $"{Table}, \"Key\":{{ {AnyKey} }}, {Increment}");
        yield return Of("Query", RedisCases.TenByScore, () => $"{Table}, {FirstTen}");
        yield return Of("Scan", RedisCases.Scan, () => $"{Table}, \"Limit\":100");
        yield return Of("DescribeTable", RedisCases.Count, () => Table);
        yield return Of(
            "TransactWriteItems", RedisCases.SetField,
            () => $$""" "TransactItems":[{"Update":{ {{Table}}, "Key":{ {{AnyKey}} }, {{Increment}} } }] """);

        WriteAll(size / 2, key => $$"""{"DeleteRequest":{"Key":{ {{key}} } } }""");
        var poll = Of("Query", RedisCases.TenByScore, () => $"{Table}, {FirstTen}");

        // A queue is polled continually, so its first polls do not matter.
        for (var i = 0; i < 300; i++) poll.Run();
        yield return poll with { Name = "Query, after the first half was deleted" };
    }

    private static string KeyOf(int number) => $$""" "p":{"S":"a"}, "s":{"N":"{{number}}"} """;

    private SweepCase Of(string operation, string baseline, Func<string> fields) =>
        new(operation, () => connection.Call(operation, $"{{ {fields()} }}")) { Baseline = baseline };

    private void WriteAll(int count, Func<string, string> requestOf)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(BatchItems))
        {
            var requests = string.Join(',', numbers.Select(KeyOf).Select(requestOf));
            var reply = connection.Call("BatchWriteItem", $$"""{"RequestItems":{"items{{size}}":[{{requests}}]} }""");
            if (reply.Contains("Request", StringComparison.Ordinal)) throw new IOException($"Some items were refused: {reply}");
        }
    }
}
