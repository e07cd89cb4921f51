using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.DependencyInjection;
using Akka.Hosting;
using KvStore.Client.Hosting;

namespace KvStore.Hosting;

/// <summary>Adds KvStore to an actor system.</summary>
public static class KvStoreHostingExtensions
{
    /// <summary>
    /// Runs a node in the actor system, with the health check <c>kvstore-node</c>. The nodes find each other in the application's
    /// Akka.NET cluster. The host does not wait for that, and requests do. The actor system logs to the host's
    /// <c>ILogger</c>, unless the application configures Akka.NET's loggers.
    /// </summary>
    /// <param name="builder">The builder, which also needs remoting and clustering.</param>
    /// <param name="options">The node's options; null for the defaults.</param>
    public static AkkaConfigurationBuilder WithKvStore(this AkkaConfigurationBuilder builder, KvStoreOptions? options = null) =>
        new EmbeddedNode(options ?? new KvStoreOptions()).AddTo(builder);

    /// <inheritdoc cref="KvStorePluginExtensions.WithKvStorePersistence"/>
    public static AkkaConfigurationBuilder WithKvStorePersistence(
        this AkkaConfigurationBuilder builder, KvStorePersistenceOptions? options = null) =>
        KvStorePluginExtensions.WithKvStorePersistence(builder, options);

    /// <inheritdoc cref="KvStorePluginExtensions.WithKvStoreLease"/>
    public static AkkaConfigurationBuilder WithKvStoreLease(
        this AkkaConfigurationBuilder builder, KvStoreLeaseOptions? options = null) =>
        KvStorePluginExtensions.WithKvStoreLease(builder, options);

    /// <inheritdoc cref="KvStorePluginExtensions.WithKvStoreShardRegion"/>
    public static AkkaConfigurationBuilder WithKvStoreShardRegion<TKey>(
        this AkkaConfigurationBuilder builder, string typeName,
        Func<ActorSystem, IActorRegistry, IDependencyResolver, Func<string, Props>> entityProps, IMessageExtractor extractor,
        ShardOptions? options = null) =>
        KvStorePluginExtensions.WithKvStoreShardRegion<TKey>(builder, typeName, entityProps, extractor, options);
}
