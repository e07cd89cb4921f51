namespace KvStore.EndToEnd;

/// <summary>The cluster that <see cref="SharedClusterSpec"/> gives to its tests, one at a time.</summary>
public sealed class ThreeNodes : IAsyncLifetime
{
    internal RealCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() =>
        Cluster = await RealCluster.UpWithDefaults(nodes: 3, TestPorts.OffsetOf(nameof(ThreeNodes)));

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    [CollectionDefinition(nameof(ThreeNodes))]
    public sealed class Sharing : ICollectionFixture<ThreeNodes>;
}
