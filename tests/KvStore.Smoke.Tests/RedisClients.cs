using StackExchange.Redis;

namespace KvStore.Smoke;

/// <summary>Redis clients that need no installed program, such as redis-cli.</summary>
internal static class RedisClients
{
    /// <summary>Connects StackExchange.Redis, with timeouts that only detect a hang.</summary>
    /// <param name="authority">The file of the certificate authority to trust; null for a connection without TLS.</param>
    public static Task<ConnectionMultiplexer> Connect(int port, string? authority = null)
    {
        var timeout = (int)Waiting.HangGuard.TotalMilliseconds;
        var options = new ConfigurationOptions
        {
            EndPoints = { $"127.0.0.1:{port}" },
            ConnectTimeout = timeout,
            SyncTimeout = timeout,
            AsyncTimeout = timeout,
        };
        if (authority is not null)
        {
            options.Ssl = true;
            options.CheckCertificateRevocation = false;
            options.TrustIssuer(authority);
        }
        return ConnectionMultiplexer.ConnectAsync(options);
    }

    /// <summary>Sends one command to one node on a new connection. Returns the text of the reply, or null for none.</summary>
    public static async Task<string?> Ask(this ProcessCluster cluster, int node, params string[] command)
    {
        using var client = await RespClient.Connect(cluster.RespPort(node));
        return (await client.Ask(command)).Text;
    }
}
