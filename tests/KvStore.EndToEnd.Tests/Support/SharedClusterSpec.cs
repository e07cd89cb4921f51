namespace KvStore.EndToEnd;

/// <summary>
/// The base of tests that share three nodes. Each test begins with an empty default bucket, and drops the buckets that it
/// creates. A test that stops a node or changes the ring's members starts a cluster of its own.
/// </summary>
[Collection(nameof(ThreeNodes))]
public abstract class SharedClusterSpec(ThreeNodes nodes) : IAsyncLifetime
{
    internal RealCluster Cluster => nodes.Cluster;

    public async Task InitializeAsync() => Assert.Equal("OK", await Cluster.Redis(1, "FLUSHDB"));

    public Task DisposeAsync() => Task.CompletedTask;
}
