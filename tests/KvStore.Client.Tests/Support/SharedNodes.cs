namespace KvStore.Client.Tests;

/// <summary>The collection of tests that share one cluster. They stop no node, and each uses its own keys.</summary>
[CollectionDefinition(nameof(SharedNodes))]
public sealed class SharedNodes : ICollectionFixture<SmallCluster>;
