using System.Globalization;
using System.Net;
using KvStore.Client;

namespace KvStore.EndToEnd;

/// <summary>What a node that has lost its majority tells Prometheus about the requests of each port.</summary>
[Trait("Part", "faults")]
public sealed class FailedRequestMetricsSpec
{
    private const int Increments = 10;

    [Fact]
    public async Task Each_port_counts_its_failed_requests_once()
    {
        await using var group = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(FailedRequestMetricsSpec)), "kv-store.listeners.dynamodb.enabled = on");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await using var client = await KvClient.ConnectAsync(
            [group.Contact(1)], new KvClientOptions { ConnectTimeout = Waiting.HangGuard });
        await Waiting.Until(
            async () => await AskDynamoDb("CreateTable", """
                "BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
                "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]
                """) == HttpStatusCode.OK,
            "the table is created");
        await group.Api(1).Put("buckets/events?policy=strong");
        await Task.WhenAll(group[2].Kill(), group[3].Kill());
        await Waiting.Until(async () => await group.Api(1).TryGetText("health/ready") is null, "the node is not ready");
        var before = await NodeMetrics.Current(group.HttpPort(1));

        Task[] requests =
        [
            .. Enumerable.Range(0, Increments).Select(key => group.Redis(1, "INCR", $"counter{key}")),
            AskDynamoDb("PutItem", """ "Item":{"id":{"S":"a"}} """),
            Read("/v1/keys/a"), Read("/v1/tables/orders/items"), Read("/v1/journals/events/ids"), Read("/health/ready"),
        ];
        await Task.WhenAll(requests);
        var afterPorts = await NodeMetrics.Current(group.HttpPort(1));
        await Assert.ThrowsAnyAsync<KvException>(async () => await client.Bucket<string>().SetAsync("a", "v"));
        var afterClient = await NodeMetrics.Current(group.HttpPort(1));

        Assert.Equal(Increments, Failures(afterPorts, "resp", "keys"));
        Assert.Equal(1, Failures(afterPorts, "dynamodb", "tables"));
        Assert.Equal(1, Failures(afterPorts, "http", "keys"));
        Assert.Equal(1, Failures(afterPorts, "http", "tables"));
        Assert.Equal(1, Failures(afterPorts, "http", "journals"));
        Assert.Equal(0, Failures(afterPorts, "client", "keys"));
        Assert.InRange(Failures(afterClient, "client", "keys"), 1, long.MaxValue);
        Assert.Equal(Increments, Rise(afterPorts, "kv_requests_duration_seconds_count", "kind=\"turn\"", "outcome=\"not_done\""));

        long Failures(string after, string port, string data) =>
            Rise(after, "kv_port_requests_total", $"port=\"{port}\"", $"data=\"{data}\"", "outcome=\"failed\"");

        long Rise(string after, params string[] parts) => Sum(after, parts) - Sum(before, parts);

        async Task Read(string path)
        {
            using var response = await http.GetAsync(new Uri($"http://127.0.0.1:{group.HttpPort(1)}{path}"));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        }

        async Task<HttpStatusCode> AskDynamoDb(string operation, string members)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, group.DynamoDbEndpoint(1));
            request.Content = new StringContent($"{{\"TableName\":\"orders\",{members}}}", null, "application/x-amz-json-1.0");
            request.Headers.Add("X-Amz-Target", $"DynamoDB_20120810.{operation}");
            request.Headers.Add("X-Amz-Date", "20260101T000000Z");
            request.Headers.TryAddWithoutValidation(
                "Authorization",
                "AWS4-HMAC-SHA256 Credential=local, SignedHeaders=host, Signature=0");
            using var response = await http.SendAsync(request);
            return response.StatusCode;
        }
    }

    private static long Sum(string metrics, string[] parts) => metrics.Split('\n')
        .Where(line => parts.All(part => line.Contains(part, StringComparison.Ordinal)))
        .Sum(line => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));
}
