using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.DistributedData;
using Akka.Hosting;
using KvStore.Hosting;
using KvStore.Persistence;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Client.Hosting;

/// <summary>
/// Adds KvStore's plugins to an actor system. The package KvStore.Hosting has the same methods in its own namespace, so an
/// application with that package does not import this one.
/// </summary>
public static class KvStorePluginExtensions
{
    /// <summary>
    /// With Akka.NET's default, the coordinator of a removed member that resumes after a pause can record running regions as
    /// terminated in the shared journal, and their shards then run twice. A write to distributed data needs the other members.
    /// Remembered entities stay in the journal, because distributed data would need LMDB for them.
    /// </summary>
    private const string ShardStores = "state-store-mode = ddata, remember-entities-store = eventsourced";

    internal static Config ShardingDefaults => ClusterSharding.DefaultConfig().WithFallback(DistributedData.DefaultConfig());

    /// <summary>
    /// Stores the events and snapshots of persistent actors in KvStore, and adds the read journal and the health check
    /// <c>kvstore-journal</c>. For another journal, call it again with another
    /// <see cref="KvStorePersistenceOptions.PluginIdentifier"/>.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="options">The plugins' options; null for the defaults, which use the node of this actor system.</param>
    public static AkkaConfigurationBuilder WithKvStorePersistence(
        this AkkaConfigurationBuilder builder, KvStorePersistenceOptions? options = null) =>
        new HostedJournal(builder, options ?? new KvStorePersistenceOptions()).Add();

    /// <summary>Makes the lease available to singletons, shard regions and the split-brain resolver.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="options">The lease's options; null for the defaults, which use the node of this actor system.</param>
    public static AkkaConfigurationBuilder WithKvStoreLease(
        this AkkaConfigurationBuilder builder, KvStoreLeaseOptions? options = null)
    {
        (options ?? new KvStoreLeaseOptions()).Apply(builder);
        return builder;
    }

    /// <summary>
    /// Like <c>WithShardRegion</c>, but each entity runs on the node that leads its events. Unless the options say otherwise, the
    /// coordinator's state is in distributed data, and remembered entities are in the journal. If the entities do not use the
    /// default journal, name theirs in <see cref="ShardOptions.JournalPluginId"/>. Adds the health check
    /// <c>kvstore-region-TYPE</c>.
    /// </summary>
    /// <typeparam name="TKey">The region's key in the actor registry.</typeparam>
    /// <param name="builder">The builder, which also needs <see cref="WithKvStorePersistence"/>.</param>
    /// <param name="typeName">The name of the entity type.</param>
    /// <param name="entityProps">Returns the function from an entity's id to its props.</param>
    /// <param name="extractor">A <see cref="KvSharding.Extractor"/>.</param>
    /// <param name="options">The region's options; null for the defaults.</param>
    public static AkkaConfigurationBuilder WithKvStoreShardRegion<TKey>(
        this AkkaConfigurationBuilder builder, string typeName,
        Func<ActorSystem, IActorRegistry, IDependencyResolver, Func<string, Props>> entityProps, IMessageExtractor extractor,
        ShardOptions? options = null) => builder
        .AddHocon(ShardingDefaults, HoconAddMode.Append)
        .WithHealthCheck(new AkkaHealthCheckRegistration(
            $"kvstore-region-{typeName}", new RegionHealthCheck<TKey>(), HealthStatus.Unhealthy, ["akka", "kvstore", "ready"]))
        .StartActors(async (ActorSystem system, IActorRegistry registry, IDependencyResolver resolver) =>
        {
            var sharding = ClusterSharding.Get(system);
            var config = ConfigurationFactory.ParseString((options ?? new ShardOptions()).ToString())
                .WithFallback(ShardStores)
                .WithFallback(system.Settings.Config.GetConfig("akka.cluster.sharding"));
            var settings = ClusterShardingSettings.Create(
                config, system.Settings.Config.GetConfig(config.GetString("coordinator-singleton")));
            var journal = KvPersistence.ChooseJournal(system.Settings.Config, settings.JournalPluginId)
                ?? throw new ConfigurationException(
                    $"Shard region '{typeName}' needs a journal. Call WithKvStorePersistence, and set "
                    + "ShardOptions.JournalPluginId unless that journal is the default.");
            registry.Register<TKey>(await sharding.StartAsync(
                typeName, entityProps(system, registry, resolver), settings, extractor,
                KvSharding.AllocationStrategy(system, journal), options?.HandOffStopMessage ?? PoisonPill.Instance));
        });
}
