using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using KvStore.Http.Palettes;
using Petabridge.Cmd.Host;
using Petabridge.Cmd.Protocol;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests the console of a node with a certificate.</summary>
public sealed class ConsoleTlsSpec(TlsAccountsFixture node) : IClassFixture<TlsAccountsFixture>
{
    private IPEndPoint Port => new(IPAddress.Loopback, node.ConsolePort);

    [Fact]
    public async Task A_client_with_TLS_gets_the_certificate_of_the_node_and_still_needs_the_password()
    {
        Assert.IsType<ConsoleMessage.Welcome>(await GreetWithTls(AccountsFixture.PortPassword));
        Assert.IsType<ConsoleMessage.Refused>(await GreetWithTls("mistyped"));
    }

    [Fact]
    public async Task A_client_on_the_same_machine_needs_no_TLS()
    {
        using var console = await ConsoleClient.Welcomed(Port, AccountsFixture.PortPassword);

        Assert.False((await console.Run("kv status")).HasFailed);
    }

    [Theory]
    [InlineData("172.18.0.1", true, true)]
    [InlineData("172.18.0.1", false, false)]
    [InlineData("127.0.0.1", true, false)]
    [InlineData("::1", true, false)]
    public void A_protected_console_refuses_other_machines_without_TLS(string client, bool isRequired, bool isRefused)
    {
        var tls = new ConsoleTls(() => new SslServerAuthenticationOptions(), isRequired);

        Assert.Equal(isRefused, tls.RefusalOfPlain(IPAddress.Parse(client)) is not null);
    }

    [Fact]
    public async Task A_protected_console_that_its_application_starts_early_admits_nobody()
    {
        using var system = ActorSystem.Create("early", """
            akka { loglevel = OFF, actor.provider = cluster, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            """);

        ConsoleListener.Prepare(system, isProtected: true);

        var (session, refusal) = await PetabridgeCmd.Get(system).Login!("", "", from: null);
        Assert.Null(session);
        Assert.Contains("before its node could secure it", refusal, StringComparison.Ordinal);
    }

    private async Task<ConsoleMessage?> GreetWithTls(string password)
    {
        using var timeout = new CancellationTokenSource(WireConnection.Timeout);
        using var client = new TcpClient();
        await client.ConnectAsync(Port, timeout.Token);
        await using var stream = new SslStream(client.GetStream());
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(node.AuthorityFile);
        await stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = trust }, timeout.Token);
        await stream.WriteAsync(ConsoleCodec.Write(new ConsoleMessage.Hello(ConsoleCodec.Version, password)), timeout.Token);

        var input = new byte[ConsoleCodec.MaxFromHost];
        var filled = 0;
        ConsoleMessage? reply;
        while (!ConsoleCodec.TryRead(input.AsSpan(0, filled), ConsoleCodec.MaxFromHost, out reply, out _))
            filled += await stream.ReadAtLeastAsync(input.AsMemory(filled), 1, cancellationToken: timeout.Token);
        return reply;
    }
}
