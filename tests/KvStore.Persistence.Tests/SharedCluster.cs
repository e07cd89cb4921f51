using KvStore.Testing;

namespace KvStore.Persistence.Tests;

/// <summary>Three nodes for the tests that inject no fault. Each test has its own bucket.</summary>
[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedCluster : IAsyncLifetime, ICollectionFixture<SharedCluster>
{
    public KvTestCluster Nodes { get; private set; } = null!;

    public async Task InitializeAsync() => Nodes = await KvTestCluster.StartAsync(3);

    public async Task DisposeAsync() => await Nodes.DisposeAsync();
}
