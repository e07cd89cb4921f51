using KvStore.Client;
using KvStore.Testing;

namespace KvStore.Hosting.Tests;

/// <summary>A separate cluster of one node, for the tests of services that stop none.</summary>
[CollectionDefinition(nameof(SharedStore))]
public sealed class SharedStore : IAsyncLifetime, ICollectionFixture<SharedStore>
{
    private KvTestCluster _cluster = null!;

    public KvClient Client => _cluster.Client;

    public IReadOnlyList<string> ContactPoints => _cluster.ContactPoints;

    public async Task InitializeAsync() => _cluster = await ClusterFixture.Start(1);

    public async Task DisposeAsync() => await _cluster.DisposeAsync();
}
