using KvStore.Client;

namespace KvStore.Hosting;

/// <summary>The options of <see cref="KvStoreServiceExtensions.AddKvStoreClient"/>. They can be bound to configuration.</summary>
public sealed class KvStoreClientOptions
{
    /// <summary>The HOST:PORT of some nodes, with the remoting port. Empty for the application's own node.</summary>
    public IReadOnlyList<string> ContactPoints { get; set; } = [];

    /// <summary>
    /// A <see cref="KvConnectionString"/>, instead of <see cref="ContactPoints"/>. Its settings override <see cref="Client"/>.
    /// </summary>
    public string? ConnectionString { get; set; }

    /// <summary>The options for a separate cluster. Those for the own node are <c>KvStoreOptions.Client</c>.</summary>
    public KvClientOptions Client { get; set; } = new();

    /// <summary>The name of an entry in the configuration's <c>ConnectionStrings</c>, instead of the addresses above.</summary>
    internal string? ConnectionName { get; private set; }

    /// <summary>The <see cref="Cluster"/> that these options had when the same client was added again.</summary>
    internal List<string> EarlierClusters { get; } = [];

    /// <summary>Describes the cluster for the log, without credentials.</summary>
    internal string Cluster
    {
        get
        {
            if (ContactPoints.Count > 0) return string.Join(", ", ContactPoints);
            if (!string.IsNullOrEmpty(ConnectionString))
                return string.Join(", ", KvConnectionString.Parse(ConnectionString, Client).ContactPoints);
            return ConnectionName is null ? "no address" : $"the connection string '{ConnectionName}'";
        }
    }

    /// <summary>Replaces the source of the addresses.</summary>
    internal void UseCluster(string[]? contactPoints = null, string? connectionString = null, string? connectionName = null)
    {
        ContactPoints = contactPoints ?? [];
        ConnectionString = connectionString;
        ConnectionName = connectionName;
    }
}
