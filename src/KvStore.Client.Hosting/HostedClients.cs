using Akka.Actor;
using KvStore.Client;
using KvStore.Client.Connection;
using KvStore.Client.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace KvStore.Hosting;

/// <summary>Creates and finds the clients of an application's services.</summary>
internal static class HostedClients
{
    /// <param name="services">The services.</param>
    /// <param name="name">The name of the client's options, which is empty unless the client is keyed.</param>
    public static KvClient Create(IServiceProvider services, string name)
    {
        var options = name == Options.DefaultName
            ? services.GetRequiredService<IOptions<KvStoreClientOptions>>().Value
            : services.GetRequiredService<IOptionsMonitor<KvStoreClientOptions>>().Get(name);
        var loggers = options.Client.LoggerFactory ?? services.GetService<ILoggerFactory>();
        var client = options.Client with { LoggerFactory = loggers };
        WarnOfReplacedCluster(options, client.Logger);

        var hasConnectionString = !string.IsNullOrEmpty(options.ConnectionString);
        if (hasConnectionString && options.ContactPoints.Count > 0)
            throw new InvalidOperationException(
                "KvStoreClientOptions has both ContactPoints and a ConnectionString. No client was created. Set only one.");
        if (hasConnectionString) return KvClient.Create(options.ConnectionString!, client);
        if (options.ContactPoints.Count > 0) return KvClient.Create(options.ContactPoints, client);
        var connectionName = options.ConnectionName ?? name;
        if (connectionName.Length > 0) return KvClient.Create(ConnectionStringOf(services, connectionName), client);
        return SharedClients.Of(services.GetService<ActorSystem>() ?? throw new InvalidOperationException(
            "KvStore's client has no contact points, and the application has no actor system. "
            + "Pass the HOST:PORT of a node to AddKvStoreClient, or run a node with AddAkka and WithKvStore.")).Local;
    }

    /// <summary>An application may have registered its own client, and only as <see cref="IKvClient"/>.</summary>
    public static KvClient Find(IServiceProvider services, string? name, string user)
    {
        var client = name is null
            ? services.GetService<KvClient>() ?? services.GetService<IKvClient>()
            : services.GetKeyedService<KvClient>(name) ?? services.GetKeyedService<IKvClient>(name);
        var method = name is null ? "AddKvStoreClient" : $"AddKeyedKvStoreClient(\"{name}\")";
        return client as KvClient
            ?? throw new InvalidOperationException($"KvStore's {user} has no KvClient. Call {method}.");
    }

    private static string ConnectionStringOf(IServiceProvider services, string name) =>
        services.GetService<IConfiguration>()?.GetConnectionString(name) is { Length: > 0 } text
            ? text
            : throw new InvalidOperationException(
                $"The configuration has no connection string '{name}'. No client was created. Set ConnectionStrings:{name} to "
                + $"the HOST:PORT of a node, for example with the environment variable ConnectionStrings__{name}.");

    /// <summary>The last addresses apply, because test hosts rely on that to redirect an application's client.</summary>
    private static void WarnOfReplacedCluster(KvStoreClientOptions options, ILogger logger)
    {
        foreach (var earlier in options.EarlierClusters.Distinct().Where(cluster => cluster != options.Cluster))
        {
            var warning = $"KvStore's client was added twice: first with {earlier}, and then with {options.Cluster}, which all "
                + "its users now get. For two clusters, call AddKeyedKvStoreClient. To redirect a client, configure its "
                + "KvStoreClientOptions instead.";
            // An application without a log would otherwise write to the wrong cluster unwarned.
            if (logger.IsEnabled(LogLevel.Warning)) logger.ClusterReplaced(warning);
            else System.Console.Error.WriteLine(warning);
        }
    }
}
