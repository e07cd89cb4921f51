using KvStore.Client;
using KvStore.Client.Hosting.Caching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace KvStore.Hosting;

/// <summary>Adds KvStore's client and its distributed cache to an application's services.</summary>
public static class KvStoreServiceExtensions
{
    private const string CheckName = "kvstore-client";

    /// <summary>
    /// Registers one client as <see cref="IKvClient"/> and <see cref="KvClient"/>, with the health check <c>kvstore-client</c>.
    /// Resolving it does not wait for the cluster. A second call configures the same client, which logs a warning if that changes
    /// its addresses. For a second cluster, use <see cref="AddKeyedKvStoreClient"/>.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="contactPoints">The HOST:PORT of some nodes, or one <see cref="KvConnectionString"/>. Without any, those of
    /// the options are used, or else the node of the application's actor system.</param>
    /// <returns>The builder with which to configure the options, or to bind them to configuration.</returns>
    public static OptionsBuilder<KvStoreClientOptions> AddKvStoreClient(
        this IServiceCollection services, params string[] contactPoints)
    {
        CheckAddresses(contactPoints);
        var isRepeated = HasClient(services, key: null);
        if (!isRepeated)
        {
            services.AddSingleton(provider => HostedClients.Create(provider, Options.DefaultName));
            AddHealthCheck(services, CheckName, provider => provider.GetRequiredService<KvClient>());
        }
        services.TryAddSingleton<IKvClient>(provider => provider.GetRequiredService<KvClient>());
        return AddOptions(services, Options.DefaultName, contactPoints, isRepeated);
    }

    /// <summary>
    /// Registers a client as a keyed <see cref="IKvClient"/> and <see cref="KvClient"/>, with the health check
    /// <c>kvstore-client-NAME</c>. Each name has its own client and options.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="name">The service key, as in <c>[FromKeyedServices("orders")]</c>.</param>
    /// <param name="contactPoints">The HOST:PORT of some nodes, or one <see cref="KvConnectionString"/>. Without any, those of
    /// the options are used, or else the configuration's <c>ConnectionStrings:NAME</c>.</param>
    /// <returns>The builder with which to configure the options, or to bind them to configuration.</returns>
    public static OptionsBuilder<KvStoreClientOptions> AddKeyedKvStoreClient(
        this IServiceCollection services, string name, params string[] contactPoints)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        CheckAddresses(contactPoints);
        var isRepeated = HasClient(services, name);
        if (!isRepeated)
        {
            services.AddKeyedSingleton(name, (provider, _) => HostedClients.Create(provider, name));
            AddHealthCheck(services, $"{CheckName}-{name}", provider => provider.GetRequiredKeyedService<KvClient>(name));
        }
        services.TryAddKeyedSingleton<IKvClient>(name, (provider, _) => provider.GetRequiredKeyedService<KvClient>(name));
        return AddOptions(services, name, contactPoints, isRepeated);
    }

    /// <summary>
    /// Takes a client's addresses and settings from the configuration's <c>ConnectionStrings:NAME</c>. If that entry is missing,
    /// resolving the client throws.
    /// </summary>
    /// <param name="builder">The result of <see cref="AddKvStoreClient"/> or <see cref="AddKeyedKvStoreClient"/>.</param>
    /// <param name="name">The name of the connection string.</param>
    public static OptionsBuilder<KvStoreClientOptions> BindConnectionString(
        this OptionsBuilder<KvStoreClientOptions> builder, string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        return builder.Configure(options => options.UseCluster(connectionName: name));
    }

    /// <summary>
    /// Registers an <see cref="IDistributedCache"/> that stores its entries in a bucket. Session state and <c>HybridCache</c> use
    /// it. It needs a client, which <see cref="AddKvStoreClient"/> registers.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="configure">Sets the cache's options; null for the defaults.</param>
    /// <returns>The builder with which to bind the options to configuration.</returns>
    public static OptionsBuilder<KvStoreCacheOptions> AddKvStoreDistributedCache(
        this IServiceCollection services, Action<KvStoreCacheOptions>? configure = null)
    {
        // Not TryAdd: a framework may have added its in-memory cache as a fallback.
        services.AddSingleton<IDistributedCache>(provider =>
        {
            var options = provider.GetRequiredService<IOptions<KvStoreCacheOptions>>().Value;
            return new KvDistributedCache(HostedClients.Find(provider, options.ClientName, "distributed cache"), options);
        });
        var builder = services.AddOptions<KvStoreCacheOptions>();
        return configure is null ? builder : builder.Configure(configure);
    }

    /// <summary>GetConnectionString returns null for a missing entry.</summary>
    private static void CheckAddresses(string[] contactPoints)
    {
        if (contactPoints is null || Array.Exists(contactPoints, address => address is null))
            throw new ArgumentNullException(
                nameof(contactPoints), "An address or connection string is null. Check that the configuration has it.");
    }

    private static bool HasClient(IServiceCollection services, string? key) =>
        services.Any(service => service.ServiceType == typeof(KvClient) && Equals(service.ServiceKey, key));

    private static void AddHealthCheck(IServiceCollection services, string name, Func<IServiceProvider, KvClient> client) =>
        services.AddHealthChecks().Add(new HealthCheckRegistration(
            name, provider => new ClientHealthCheck(client(provider)), failureStatus: null, tags: ["kvstore", "ready"]));

    private static OptionsBuilder<KvStoreClientOptions> AddOptions(
        IServiceCollection services, string name, string[] contactPoints, bool isRepeated)
    {
        var builder = services.AddOptions<KvStoreClientOptions>(name);
        if (isRepeated) builder.Configure(options => options.EarlierClusters.Add(options.Cluster));
        return contactPoints switch
        {
            [] => builder,
            [var text] when text.AsSpan().ContainsAny(",;=") =>
                builder.Configure(options => options.UseCluster(connectionString: text)),
            _ => builder.Configure(options => options.UseCluster(contactPoints)),
        };
    }
}
