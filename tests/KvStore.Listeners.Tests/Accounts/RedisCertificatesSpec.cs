using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests the logins that client certificates give at the Redis port.</summary>
public sealed class RedisCertificatesSpec : IAsyncLifetime
{
    private readonly AccountsFixture _node = new() { UsesTls = true, Settings = ["kv-store.tls.client-certificates=required"] };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_certificate_logs_in_as_its_account_also_after_RESET_and_another_needs_the_password()
    {
        Assert.Equal(
            "$6 reader +OK $6 writer +RESET $6 reader +OK ",
            await Exchange("reader", "ACL WHOAMI", "AUTH writer \"password of writer\"", "ACL WHOAMI", "RESET", "ACL WHOAMI"));
        Assert.Equal("-NOAUTH Authentication required. +OK ", await Exchange("stranger", "ACL WHOAMI"));
    }

    private async Task<string> Exchange(string name, params string[] lines)
    {
        _node.Authority.Issue(_node.Folder, name, isClient: true);
        using var certificate = X509Certificate2.CreateFromPemFile(
            Path.Combine(_node.Folder, $"{name}.pem"), Path.Combine(_node.Folder, $"{name}.key"));
        using var own = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(_node.Folder, "node.pem"));
        using var client = new TcpClient("127.0.0.1", _node.RedisPort);
        await using var stream = new SslStream(client.GetStream(), false, (_, presented, _, _) => own.Equals(presented));
        await stream.AuthenticateAsClientAsync("localhost", [certificate], checkCertificateRevocation: false);
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"{string.Join("\r\n", lines)}\r\nQUIT\r\n"));
        using var replies = new StreamReader(stream);
        return (await replies.ReadToEndAsync().WaitAsync(HangGuard.Timeout)).ReplaceLineEndings(" ");
    }
}
