using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using KvStore.Client.Hosting;
using KvStore.Persistence.Projections;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting;

/// <summary>Adds projections to an actor system.</summary>
public static class KvStoreProjectionExtensions
{
    /// <summary>
    /// Runs a handler of events once in the cluster, and commits its writes together with its offset. Adds the health check
    /// <c>kvstore-projection-NAME</c>. <see cref="KvProjection.Get"/> gives access to the results.
    /// </summary>
    /// <param name="builder">The builder, which also needs <c>WithKvStorePersistence</c>.</param>
    /// <param name="name">1 to 53 lower-case letters, digits, dots, hyphens and underscores.</param>
    /// <param name="handler">Receives the events in order, one at a time. It receives one again if its commit fails.</param>
    /// <param name="options">The options; null for all events of the default journal.</param>
    public static AkkaConfigurationBuilder WithKvStoreProjection(
        this AkkaConfigurationBuilder builder, string name, Func<EventEnvelope, IProjectionTransaction, Task> handler,
        KvProjectionOptions? options = null) => builder
        .AddHocon(KvStorePluginExtensions.ShardingDefaults, HoconAddMode.Append)
        .WithHealthCheck(new AkkaHealthCheckRegistration(
            $"kvstore-projection-{name}", new ProjectionHealthCheck(name), HealthStatus.Degraded, ["akka", "kvstore"]))
        .StartActors((ActorSystem system, IActorRegistry _) => { KvProjection.Start(system, name, handler, options); });
}
