using Microsoft.AspNetCore.Builder;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>A single-node cluster in memory, with its DynamoDB and HTTP ports on free ports of loopback.</summary>
public sealed class PortNode : NodeFixture
{
    public const string AllowedOrigin = "http://localhost:4200";

    private readonly List<WebApplication> _apps = [];

    public PortNode()
        : this(httpPassword: "")
    {
    }

    internal PortNode(string httpPassword) => Settings =
    [
        $"kv-store.cluster.secret=\"{ClusterSecret}\"", $"kv-store.listeners.http.password=\"{httpPassword}\"",
        "kv-store.listeners.dynamodb={ enabled = on, port = 0, wait-for-indexes = on }",
        $"kv-store.listeners.dynamodb.allowed-origins=[\"{AllowedOrigin}\"]",
    ];

    internal Endpoint Port => field ??= new Endpoint(new Uri($"http://127.0.0.1:{PortOf(2)}"));

    internal Endpoint HttpEndpoint => field ??= new Endpoint(Http.BaseAddress!);

    public override async Task DisposeAsync()
    {
        foreach (var app in _apps) await app.DisposeAsync();
        await base.DisposeAsync();
    }

    /// <summary>Serves an API with other parts than the listener's on another port.</summary>
    internal async Task<Endpoint> Serve(DynamoDbApi api)
    {
        _apps.Add(await BareHost.Start(api));
        return new Endpoint(new Uri(_apps[^1].Urls.Single()));
    }

    [CollectionDefinition(nameof(PortNode))]
    public sealed class Sharing : ICollectionFixture<PortNode>;
}
