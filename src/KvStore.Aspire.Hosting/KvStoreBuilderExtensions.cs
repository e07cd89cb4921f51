using Aspire.Hosting.ApplicationModel;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace Aspire.Hosting;

/// <summary>Adds KvStore to an Aspire application.</summary>
public static class KvStoreBuilderExtensions
{
    /// <summary>
    /// Adds one node from the image <c>kvstore</c>, with the endpoints <c>tcp</c> (the .NET client), <c>redis</c>, <c>http</c>
    /// and <c>dynamodb</c>. It has no TLS and no passwords, so it is only for development.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The resource's name, which is also that of its connection string.</param>
    /// <exception cref="InvalidOperationException">The application is being published.</exception>
    public static IResourceBuilder<KvStoreResource> AddKvStore(
        this IDistributedApplicationBuilder builder, [ResourceName] string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (builder.ExecutionContext.IsPublishMode)
            throw new InvalidOperationException(
                "AddKvStore adds one node without TLS or passwords, which must not be deployed. Nothing was published. "
                + $"If builder.ExecutionContext.IsPublishMode is true, call builder.AddConnectionString(\"{name}\") instead.");
        return builder.AddResource(new KvStoreResource(name))
            .WithImage("kvstore")
            .WithEnvironment("KV_DEVELOPMENT", "yes")
            .WithEndpoint(targetPort: 4053, name: KvStoreResource.ClientEndpoint)
            .WithEndpoint(targetPort: 6379, name: "redis")
            .WithHttpEndpoint(targetPort: 8080, name: "http")
            .WithHttpEndpoint(targetPort: 8000, name: "dynamodb")
            .WithHttpHealthCheck("/health/ready", endpointName: "http");
    }

    /// <summary>Creates a bucket unless it exists, before the resources that wait for the node start.</summary>
    /// <param name="builder">The node.</param>
    /// <param name="name">The bucket's name.</param>
    /// <param name="policy">The handling of concurrent writes.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static IResourceBuilder<KvStoreResource> WithBucket(
        this IResourceBuilder<KvStoreResource> builder, string name, BucketPolicy policy = BucketPolicy.Siblings)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var bucket = BucketName.Create(name);
        return builder.OnResourceReady(async (node, _, cancelled) =>
        {
            var address = await node.ConnectionStringExpression.GetValueAsync(cancelled);
            await using var client = await KvClient.ConnectAsync([address!], cancellationToken: cancelled);
            await client.EnsureBucketAsync(bucket.Value, policy, cancelled);
        });
    }

    /// <summary>Keeps the node's data in a volume. Without one, each run of the application starts with an empty store.</summary>
    /// <param name="builder">The node.</param>
    /// <param name="name">The volume's name; null derives it from those of the application and the resource.</param>
    public static IResourceBuilder<KvStoreResource> WithDataVolume(
        this IResourceBuilder<KvStoreResource> builder, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithVolume(name ?? VolumeNameGenerator.Generate(builder, "data"), "/data");
    }
}
