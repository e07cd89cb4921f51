using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.Benchmarks.Load;

/// <summary>Opens the clients that a plan specifies. Owned by the benchmark.</summary>
internal sealed class LoadClients : IAsyncDisposable
{
    private readonly ClusterPlan _plan;
    private readonly KvClient? _client;

    private LoadClients(ClusterPlan plan, KvClient? client)
    {
        _plan = plan;
        _client = client;
    }

    /// <exception cref="KvConnectException">The .NET client found no node.</exception>
    public static async Task<LoadClients> Open(ClusterPlan plan) =>
        new(plan, plan.Contacts.Count > 0 ? await KvClient.ConnectAsync(plan.Contacts, OptionsOf(plan)) : null);

    /// <summary>Connects to a node, chosen round-robin.</summary>
    public static RespLoadClient Connect(ClusterPlan plan, int number)
    {
        var connection = new RespConnection(plan.Endpoints[number % plan.Endpoints.Count]);
        if (plan.Bucket.Length > 0) connection.Require("KV.USE", plan.Bucket);
        return new RespLoadClient(connection);
    }

    /// <summary>
    /// Returns the client of loop <paramref name="number"/>: a new connection to a node, or the shared .NET client.
    /// </summary>
    public ILoadClient ForLoop(int number) =>
        _client is { } client ? new DotnetLoadClient(client) : Connect(_plan, number);

    private static KvClientOptions OptionsOf(ClusterPlan plan) =>
        plan.Bucket.Length > 0 ? new KvClientOptions { Bucket = BucketName.Create(plan.Bucket) } : new KvClientOptions();

    public async ValueTask DisposeAsync()
    {
        if (_client is not null) await _client.DisposeAsync();
    }
}
