using KvStore.Client;
using StackExchange.Redis;

namespace KvStore.ContainerLoad;

/// <summary>Connects to a cluster's Service as an application would, and verifies its host names.</summary>
internal sealed record Cluster(string Host, string AuthorityFile, string PasswordFile)
{
    public static string ValueOf(string key) => $"the value of {key}".PadRight(200, '.');

    public async Task<ConnectionMultiplexer> ConnectRedis()
    {
        var options = new ConfigurationOptions
        {
            EndPoints = { { Host, 6379 } },
            Ssl = true,
            SslHost = Host,
            CheckCertificateRevocation = false,
            Password = (await File.ReadAllTextAsync(PasswordFile)).TrimEnd('\n'),
            AbortOnConnectFail = false,
        };
        options.TrustIssuer(AuthorityFile);
        return await ConnectionMultiplexer.ConnectAsync(options);
    }

    public Task<KvClient> ConnectDotnet() => KvClient.ConnectAsync(
        [$"{Host}:4053"], new KvClientOptions { AuthorityFile = AuthorityFile, PasswordFile = PasswordFile });
}
