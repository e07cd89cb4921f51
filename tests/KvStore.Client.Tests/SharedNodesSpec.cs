using KvStore.Core.Buckets;

namespace KvStore.Client.Tests;

/// <summary>The base of the tests in <see cref="SharedNodes"/>. Each test has its own client.</summary>
public abstract class SharedNodesSpec(SmallCluster cluster) : IAsyncLifetime
{
    protected static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>A slow attempt is not repeated, because that could create a sibling or an unknown outcome.</summary>
    protected static readonly KvClientOptions Options =
        SmallCluster.WithLongTimeouts with { AttemptTimeout = TimeSpan.FromSeconds(30) };

    protected SmallCluster Cluster => cluster;

    protected KvClient Client { get; } = KvClient.Create([cluster.ContactPoint(0)], Options);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Client.DisposeAsync();

    protected Task<KvClient> Connect(KvClientOptions? options = null) =>
        KvClient.ConnectAsync([cluster.ContactPoint(1)], options ?? Options);

    /// <summary>Returns the bucket that the tests share for a policy.</summary>
    protected async Task<Bucket<T>> BucketOf<T>(BucketPolicy policy, BucketOptions<T>? options = null)
    {
        var name = policy == BucketPolicy.Siblings ? "default" : $"policy-{(int)policy}";
        await Client.EnsureBucketAsync(name, policy);
        return Client.Bucket(name, options);
    }
}
