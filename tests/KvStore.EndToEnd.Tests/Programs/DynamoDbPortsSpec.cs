using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>The DynamoDB ports of a cluster that kv up starts.</summary>
[Trait("Part", "programs")]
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

    private static async Task<List<string?>> Endpoints(RealCluster cluster)
    {
        using var json = JsonDocument.Parse((await cluster.Kv("up", "--detach", "--json")).Output);
        return [.. json.RootElement.GetProperty("nodes").EnumerateArray().Select(n => n.GetProperty("dynamodb").GetString())];
    }
}
