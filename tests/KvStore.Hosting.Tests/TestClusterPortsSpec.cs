using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;
using KvStore.Client;
using KvStore.Testing;
using StackExchange.Redis;

namespace KvStore.Hosting.Tests;

/// <summary>Other clients at the ports of a <see cref="KvTestCluster"/>.</summary>
public sealed class TestClusterPortsSpec
{
    [Fact]
    public async Task The_ports_serve_the_same_keys_and_keep_their_addresses_through_a_restart()
    {
        await using var cluster = await KvTestCluster.StartAsync(options: HangGuard.ClientOptions);
        var ports = await cluster.OpenPortsAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = ports.Http };
        var fruit = new Uri("/v1/keys/fruit", UriKind.Relative);
        await cluster.Client.Bucket<string>().SetAsync("fruit", "apple");

        await cluster.StopAsync(0);
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync(fruit));
        await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.OpenPortsAsync());
        await cluster.RestartAsync(0);

        Assert.Same(ports, await cluster.OpenPortsAsync());
        Assert.Equal("apple", await http.GetStringAsync(fruit));
        await using var redis = await ConnectionMultiplexer.ConnectAsync(
            $"{ports.Redis},connectTimeout=60000,asyncTimeout=60000");
        Assert.Equal("apple", await redis.GetDatabase().StringGetAsync("fruit"));
    }

    [Fact]
    public async Task The_AWS_SDK_and_a_typed_table_see_the_same_item()
    {
        await using var cluster = await KvTestCluster.StartAsync(options: HangGuard.ClientOptions);
        var ports = await cluster.OpenPortsAsync();
        using var sdk = new AmazonDynamoDBClient("any", "any", new AmazonDynamoDBConfig { ServiceURL = $"{ports.DynamoDb}" });
        var products = cluster.Client.Table<Product>("products");
        await products.EnsureAsync(new TableSchema(nameof(Product.Name)));
        Dictionary<string, AttributeValue> item = new()
        {
            ["Name"] = new("tea"),
            ["Price"] = new() { N = "2.5" },
            ["Tags"] = new() { SS = ["green"] },
            ["Photo"] = new() { B = new MemoryStream([1, 2]) },
        };
        await sdk.PutItemAsync("products", item);

        var tea = await products.GetAsync("tea");
        await products.PutAsync(tea! with { Price = tea.Price * 2 });

        var stored = (await sdk.GetItemAsync("products", new() { ["Name"] = new("tea") }, consistentRead: true)).Item;
        Assert.Equal("5", stored["Price"].N);
        Assert.Equal(["green"], stored["Tags"].SS);
        Assert.Equal([1, 2], stored["Photo"].B.ToArray());
    }

    private sealed record Product(string Name, decimal Price, HashSet<string> Tags, byte[] Photo);
}
