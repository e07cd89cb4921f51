using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using KvStore.Persistence;
using KvStore.Persistence.Storage;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting;

/// <summary>Adds KvStore to an actor system.</summary>
public static class KvStoreHostingExtensions
{
    /// <summary>
    /// With Akka.NET's default, the coordinator of a removed member that resumes after a pause can record running regions as
    /// terminated in the shared journal, and their shards then run twice. A write to distributed data needs the other members.
    /// Remembered entities stay in the journal, because distributed data would need LMDB for them.
    /// </summary>
    private const string ShardStores = "state-store-mode = ddata, remember-entities-store = eventsourced";

    /// <summary>
    /// Runs a node in the actor system, with the health check <c>kvstore-node</c>. The nodes find each other in the application's
    /// Akka.NET cluster. The host does not wait for that, and requests do.
    /// </summary>
    /// <param name="builder">The builder, which also needs remoting and clustering.</param>
    /// <param name="options">The node's options; null for the defaults.</param>
    public static AkkaConfigurationBuilder WithKvStore(this AkkaConfigurationBuilder builder, KvStoreOptions? options = null) =>
        new EmbeddedNode(options ?? new KvStoreOptions()).AddTo(builder);

    /// <summary>
    /// Stores the events and snapshots of persistent actors in KvStore, and adds the read journal and the health check
    /// <c>kvstore-journal</c>.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="options">The plugins' options; null for the defaults, which use the node of this actor system.</param>
    public static AkkaConfigurationBuilder WithKvStorePersistence(
        this AkkaConfigurationBuilder builder, KvStorePersistenceOptions? options = null)
    {
        options ??= new KvStorePersistenceOptions();
        string[] plugins = [KvPersistence.JournalId, KvPersistence.SnapshotStoreId, Persistence.Query.KvReadJournal.Identifier];
        foreach (var plugin in plugins)
            builder.AddHocon(KvPersistence.DefaultConfig().GetConfig(plugin).MoveTo(plugin), HoconAddMode.Append);
        if (options.IsDefault)
            builder.AddSettings("akka.persistence", [("journal.plugin", plugins[0]), ("snapshot-store.plugin", plugins[1])]);
        builder.AddSettings(
            KvPersistence.JournalId,
            [
                .. options.Cluster?.Settings ?? [], ("bucket", options.Bucket), ("slices", options.Slices),
                ("all-events", options.IndexAllEvents), ("timeout", options.Timeout),
            ]);
        // Invalid options fail the host's start, instead of the first persistent actor.
        builder.StartActors((ActorSystem system, IActorRegistry _) => { JournalStore.Of(system, KvPersistence.JournalId); });
        return builder.WithJournal(new JournalName(), journal =>
        {
            journal.WithHealthCheck(HealthStatus.Unhealthy, "kvstore-journal", ["akka", "kvstore", "persistence", "ready"]);
            options.ConfigureJournal?.Invoke(journal);
        });
    }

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
    /// coordinator's state is in distributed data, and remembered entities are in the journal.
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
        .AddHocon(Node.Settings.ConfigurationFiles.WithAkkaExtensions(Config.Empty), HoconAddMode.Append)
        .StartActors(async (ActorSystem system, IActorRegistry registry, IDependencyResolver resolver) =>
        {
            if (!system.Settings.Config.HasPath(KvPersistence.JournalId))
                throw new ConfigurationException($"Shard region '{typeName}' needs the journal. Call WithKvStorePersistence.");
            var sharding = ClusterSharding.Get(system);
            var config = ConfigurationFactory.ParseString((options ?? new ShardOptions()).ToString())
                .WithFallback(ShardStores)
                .WithFallback(system.Settings.Config.GetConfig("akka.cluster.sharding"));
            var settings = ClusterShardingSettings.Create(
                config, system.Settings.Config.GetConfig(config.GetString("coordinator-singleton")));
            registry.Register<TKey>(await sharding.StartAsync(
                typeName, entityProps(system, registry, resolver), settings, extractor, KvSharding.AllocationStrategy(system),
                options?.HandOffStopMessage ?? PoisonPill.Instance));
        });

    /// <summary>Names the journal for Akka.Persistence.Hosting, which adds its event adapters and its health check.</summary>
    private sealed class JournalName() : JournalOptions(isDefault: false)
    {
        public override string Identifier { get; set; } = KvPersistence.JournalId.Split('.')[^1];

        protected override Config InternalDefaultConfig => KvPersistence.DefaultConfig().GetConfig(KvPersistence.JournalId);
    }
}
