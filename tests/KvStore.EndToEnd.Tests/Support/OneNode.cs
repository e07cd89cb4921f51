namespace KvStore.EndToEnd;

/// <summary>A real single-node cluster at the highest cluster version, shared by the specs of this collection.</summary>
public sealed class OneNode : IAsyncLifetime
{
    internal RealCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() => Cluster = await RealCluster.Up(nodes: 1, TestPorts.OffsetOf(nameof(OneNode)));

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    [CollectionDefinition(nameof(OneNode))]
    public sealed class Sharing : ICollectionFixture<OneNode>;
}
