using Akka.Actor;
using KvStore.Client;
using KvStore.Client.Connection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace KvStore.Hosting;

/// <summary>Adds KvStore's client to an application's services.</summary>
public static class KvStoreServiceExtensions
{
    /// <summary>
    /// Registers one client as <see cref="IKvClient"/> and <see cref="KvClient"/>, with the health check <c>kvstore-client</c>.
    /// Resolving it does not wait for the cluster.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="contactPoints">The HOST:PORT of some nodes. Without any, those of the options are used, or else the
    /// node of the application's actor system.</param>
    /// <returns>The builder with which to configure the options, or to bind them to configuration.</returns>
    public static OptionsBuilder<KvStoreClientOptions> AddKvStoreClient(
        this IServiceCollection services, params string[] contactPoints)
    {
        if (services.All(service => service.ServiceType != typeof(KvClient)))
            services.AddSingleton(Create).AddHealthChecks().AddCheck<ClientCheck>("kvstore-client", tags: ["kvstore", "ready"]);
        services.TryAddSingleton<IKvClient>(provider => provider.GetRequiredService<KvClient>());
        var options = services.AddOptions<KvStoreClientOptions>();
        return contactPoints.Length == 0 ? options : options.Configure(given => given.ContactPoints = contactPoints);
    }

    private static KvClient Create(IServiceProvider services)
    {
        var options = services.GetRequiredService<IOptions<KvStoreClientOptions>>().Value;
        if (options.ContactPoints.Count > 0)
            return KvClient.Create(
                options.ContactPoints,
                options.Client with { LoggerFactory = options.Client.LoggerFactory ?? services.GetService<ILoggerFactory>() });
        return SharedClients.Of(services.GetService<ActorSystem>() ?? throw new InvalidOperationException(
            "KvStore's client has no contact points, and the application has no actor system. "
            + "Pass the HOST:PORT of a node to AddKvStoreClient, or run a node with AddAkka and WithKvStore.")).Local;
    }

    private sealed class ClientCheck(KvClient client) : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
        {
            try
            {
                var ring = await client.RequireRing(isFresh: true, cancellationToken);
                return HealthCheckResult.Healthy($"A node of cluster {ring.Cluster} answers.");
            }
            catch (KvException problem)
            {
                return new HealthCheckResult(context.Registration.FailureStatus, problem.Message, problem);
            }
        }
    }
}
