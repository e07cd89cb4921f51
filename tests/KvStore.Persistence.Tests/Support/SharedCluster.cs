namespace KvStore.Persistence.Tests;

/// <summary>Three nodes for the tests that inject no fault. Each test has its own bucket.</summary>
[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedCluster : ClusterFixture, ICollectionFixture<SharedCluster>;
