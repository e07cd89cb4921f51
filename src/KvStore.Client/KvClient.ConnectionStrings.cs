using Akka.Configuration;

namespace KvStore.Client;

/// <summary>Creates a client from a <see cref="KvConnectionString"/>.</summary>
public sealed partial class KvClient
{
    /// <summary>Connects with a connection string, such as <c>kv1:4053,kv2:4053;User=shop;Password=secret</c>.</summary>
    /// <param name="connectionString">The contact points and settings, as <see cref="KvConnectionString"/> parses them.</param>
    /// <param name="options">The options that the connection string does not set; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the attempt and releases its resources.</param>
    /// <exception cref="ArgumentException">The connection string or an option is invalid.</exception>
    /// <exception cref="ConfigurationException">A certificate or key file cannot be read.</exception>
    /// <exception cref="KvConnectException">No node was found in time, or the login was refused.</exception>
    public static Task<KvClient> ConnectAsync(
        string connectionString, KvClientOptions? options = null, CancellationToken cancellationToken = default)
    {
        var parsed = KvConnectionString.Parse(connectionString, options);
        return ConnectAsync(parsed.ContactPoints, parsed.Options, cancellationToken);
    }

    /// <summary>The blocking form of <see cref="ConnectAsync(string, KvClientOptions?, CancellationToken)"/>.</summary>
    /// <inheritdoc cref="ConnectAsync(string, KvClientOptions?, CancellationToken)"/>
    public static KvClient Connect(string connectionString, KvClientOptions? options = null) =>
        ConnectAsync(connectionString, options).GetAwaiter().GetResult();

    /// <summary>Like <see cref="Create(IEnumerable{string}, KvClientOptions?)"/>, with a connection string.</summary>
    /// <param name="connectionString">The contact points and settings, as <see cref="KvConnectionString"/> parses them.</param>
    /// <param name="options">The options that the connection string does not set; null for the defaults.</param>
    /// <exception cref="ArgumentException">The connection string or an option is invalid.</exception>
    /// <exception cref="ConfigurationException">A certificate or key file cannot be read.</exception>
    public static KvClient Create(string connectionString, KvClientOptions? options = null)
    {
        var parsed = KvConnectionString.Parse(connectionString, options);
        return Create(parsed.ContactPoints, parsed.Options);
    }
}
