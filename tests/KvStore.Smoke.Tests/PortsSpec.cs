using System.Net;
using System.Net.Http.Headers;
using StackExchange.Redis;

namespace KvStore.Smoke;

/// <summary>Uses each port of three nodes that kv up has started with default settings. Each test has keys of its own.</summary>
public sealed class PortsSpec(PortsSpec.ThreeNodes nodes) : IClassFixture<PortsSpec.ThreeNodes>
{
    private RealCluster Cluster => nodes.Cluster;

    [Fact]
    public async Task A_value_that_a_Redis_client_sets_through_one_node_is_read_through_every_other()
    {
        await using var redis = await RedisClients.Connect(Cluster.RespPort(1));
        var database = redis.GetDatabase();

        Assert.True(await database.StringSetAsync("color", "red"));
        for (var node = 1; node <= 3; node++) Assert.Equal("red", await Cluster.Ask(node, "GET", "color"));
        Assert.Equal("1", await Cluster.Ask(3, "DEL", "color"));
        Assert.Equal(RedisValue.Null, await database.StringGetAsync("color"));
    }

    [Fact]
    public async Task A_value_that_HTTP_writes_at_one_node_is_read_at_another_and_replaced_only_with_its_context()
    {
        using var http = new HttpClient();
        Assert.Equal(HttpStatusCode.NoContent, await Put(1, "milk", seen: null));
        using var read = await http.GetAsync(Address(2));
        Assert.Equal("milk", await read.Content.ReadAsStringAsync());

        Assert.Equal(HttpStatusCode.NoContent, await Put(1, "milk,eggs", read.Headers.ETag));
        Assert.Equal(HttpStatusCode.PreconditionFailed, await Put(3, "milk,tea", read.Headers.ETag));
        Assert.Equal("milk,eggs", await Cluster.Ask(3, "GET", "cart"));

        Uri Address(int node) => new($"http://127.0.0.1:{Cluster.HttpPort(node)}/v1/keys/cart");

        async Task<HttpStatusCode> Put(int node, string value, EntityTagHeaderValue? seen)
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, Address(node)) { Content = new StringContent(value) };
            if (seen is not null) request.Headers.IfMatch.Add(seen);
            using var response = await http.SendAsync(request);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task The_example_of_the_dotnet_client_replaces_and_deletes_what_a_Redis_client_wrote()
    {
        Assert.Equal("OK", await Cluster.Ask(1, "SET", "fruit", "plum"));

        var output = (await Programs.Example("QuickStart", Cluster.Contact(2))).EnsureSuccess("QuickStart");

        Assert.Contains("fruit is apple", output, StringComparison.Ordinal);
        Assert.Contains("basket has 2 siblings: bread and milk", output, StringComparison.Ordinal);
        Assert.EndsWith("fruit is Absent", output, StringComparison.Ordinal);
        Assert.Null(await Cluster.Ask(1, "GET", "fruit"));
    }

    [Fact]
    public async Task Kv_get_returns_a_put_value_and_not_a_deleted_one()
    {
        Assert.Equal("OK", (await Cluster.Kv("put", "snack", "apple")).EnsureSuccess("kv put"));
        Assert.Equal("apple", (await Cluster.Kv("get", "snack")).EnsureSuccess("kv get"));
        Assert.Equal("apple", await Cluster.Ask(2, "GET", "snack"));
        (await Cluster.Kv("delete", "snack")).EnsureSuccess("kv delete");
        var absent = await Cluster.Kv("get", "snack");
        Assert.Equal((5, ""), (absent.ExitCode, absent.Output));
        Assert.Contains("there is no value", absent.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_console_shows_the_cluster_and_locates_a_key()
    {
        await Waiting.UntilAkkaMembersAreUp(Cluster.ConsolePort(2), 3);
        var shown = await Programs.Kv("console", ConsoleOf(2), "cluster", "show");
        Assert.Equal((0, ""), (shown.ExitCode, shown.Errors));
        var members = Enumerable.Range(1, 3)
            .Select(node => $"akka.tcp://kv@127.0.0.1:{Cluster.RemotingPort(node)} | [] | up |  | {Programs.Version}");
        Assert.Equal([.. members, "Count: 3 nodes"], shown.Output.Split('\n'));

        var status = await Cluster.Kv("console", "kv", "status");
        Assert.Contains($"akka.tcp://kv@127.0.0.1:{Cluster.RemotingPort(1)}", status.Output, StringComparison.Ordinal);
        var located = await Programs.Kv("console", ConsoleOf(3), "kv", "locate", "-k", "two words");
        Assert.Contains("two words", located.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deleted_table_is_restored_from_a_backup()
    {
        const string Item = """{"id":{"S":"a"}}""";
        var folder = Directory.CreateTempSubdirectory("kv-test-tables-").FullName;
        await DynamoDbRequest.Send(Cluster, "CreateTable", """
            ,"BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
            "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]
            """);
        await DynamoDbRequest.Send(Cluster, "PutItem", $",\"Item\":{Item}");
        Assert.Equal(0, (await Cluster.Kv("backup", folder)).ExitCode);
        Assert.Contains("in bucket 'kv.tables'", (await Cluster.Kv("restore", folder)).Errors, StringComparison.Ordinal);
        await DynamoDbRequest.Send(Cluster, "DeleteTable");
        var restored = await Cluster.Kv("restore", folder, "--bucket", "kv.tables", "--key", "orders", "--yes");
        Directory.Delete(folder, recursive: true);
        Assert.EndsWith("1 restored, 0 replaced, 0 kept", restored.Output, StringComparison.Ordinal);
        Assert.Contains(Item, await DynamoDbRequest.Send(Cluster, "Scan"), StringComparison.Ordinal);
    }

    /// <summary>
    /// A metric appears only after its first event, so this checks that exposed metrics are documented, not the reverse.
    /// </summary>
    [Fact]
    public async Task Every_metric_that_a_node_exposes_is_in_the_manual()
    {
        Assert.Equal("OK", await Cluster.Ask(1, "SET", "shown", "v"));
        Assert.Equal("v", await Cluster.Ask(1, "GET", "shown"));
        var text = await NodeMetrics.Current(Cluster.HttpPort(1));
        var manual = await File.ReadAllTextAsync(Path.Combine(Programs.Root, "docs", "reference", "metrics.md"));
        var shown = text.Split('\n').Where(line => line.StartsWith("# TYPE kv_", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[2]).ToList();
        Assert.Contains("kv_requests_duration_seconds", shown);
        Assert.Contains("kv_ring_epoch", shown);
        Assert.All(shown, name => Assert.Contains($"`{name}`", manual, StringComparison.Ordinal));
    }

    private string ConsoleOf(int node) => $"127.0.0.1:{Cluster.ConsolePort(node)}";

    /// <summary>One cluster for all tests of the class.</summary>
    public sealed class ThreeNodes : IAsyncLifetime
    {
        internal RealCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() =>
            Cluster = await RealCluster.UpWithDefaults(nodes: 3, TestPorts.OffsetOf(nameof(PortsSpec)));

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
