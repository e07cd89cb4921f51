using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>The DynamoDB ports of a cluster that kv up starts.</summary>
public sealed class DynamoDbPortsSpec
{
    [Fact]
    public async Task A_node_whose_port_is_taken_starts_without_it_and_opens_it_at_a_later_start()
    {
        var offset = TestPorts.OffsetOf(nameof(DynamoDbPortsSpec));
        using var other = new TcpListener(IPAddress.Loopback, 8000 + offset);
        other.Start();
        await using var cluster = await RealCluster.Up(nodes: 2, offset);
        Assert.Equal([null, cluster.DynamoDbEndpoint(2)], await Endpoints(cluster));
        await cluster.Down();
        var up = await cluster.Kv("up", "--detach");
        Assert.Contains(
            $"node 1 starts without its DynamoDB port, because another program uses port {8000 + offset}", up.Errors,
            StringComparison.Ordinal);
        Assert.Contains(cluster.DynamoDbEndpoint(2), up.Output, StringComparison.Ordinal);

        other.Stop();
        await cluster.Down();
        Assert.Equal([cluster.DynamoDbEndpoint(1), cluster.DynamoDbEndpoint(2)], await Endpoints(cluster));
        using var http = new HttpClient();
        var health = await http.GetStringAsync(new Uri(cluster.DynamoDbEndpoint(1)));
        Assert.StartsWith("healthy", health, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "Smoke")]
    public async Task A_deleted_table_is_restored_from_a_backup()
    {
        const string Item = """{"id":{"S":"a"}}""";
        var folder = Directory.CreateTempSubdirectory("kv-test-tables-").FullName;
        await using var cluster = await RealCluster.Up(nodes: 2, TestPorts.OffsetOf(nameof(DynamoDbPortsSpec)));
        await Send(cluster, "CreateTable", """
            ,"BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
            "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]
            """);
        await Send(cluster, "PutItem", $",\"Item\":{Item}");
        Assert.Equal(0, (await cluster.Kv("backup", folder)).ExitCode);
        Assert.Contains("in bucket 'kv.tables'", (await cluster.Kv("restore", folder)).Errors, StringComparison.Ordinal);
        await Send(cluster, "DeleteTable");
        var restored = await cluster.Kv("restore", folder, "--bucket", "kv.tables", "--key", "orders", "--yes");
        Directory.Delete(folder, recursive: true);
        Assert.EndsWith("1 restored, 0 replaced, 0 kept", restored.Output, StringComparison.Ordinal);
        Assert.Contains(Item, await Send(cluster, "Scan"), StringComparison.Ordinal);
    }

    internal static async Task<string> Send(RealCluster cluster, string operation, string members = "", string table = "orders")
    {
        using var http = new HttpClient();
        using var body = new StringContent($"{{\"TableName\":\"{table}\"{members}}}", null, "application/x-amz-json-1.0");
        http.DefaultRequestHeaders.Add("X-Amz-Target", $"DynamoDB_20120810.{operation}");
        http.DefaultRequestHeaders.Add("X-Amz-Date", "20250101T000000Z");
        http.DefaultRequestHeaders.TryAddWithoutValidation(
            "Authorization",
            "AWS4-HMAC-SHA256 Credential=any/20250101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0");
        using var response = await http.PostAsync(new Uri(cluster.DynamoDbEndpoint(1)), body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return text;
    }

    private static async Task<List<string?>> Endpoints(RealCluster cluster)
    {
        using var json = JsonDocument.Parse((await cluster.Kv("up", "--detach", "--json")).Output);
        return [.. json.RootElement.GetProperty("nodes").EnumerateArray().Select(n => n.GetProperty("dynamodb").GetString())];
    }
}
