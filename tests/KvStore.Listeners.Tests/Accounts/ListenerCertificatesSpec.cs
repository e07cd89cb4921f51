using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using KvStore.Core.Accounts;
using KvStore.Ports.Security;
using KvStore.Transport.Tls;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests that the listeners follow renewed certificates, new authorities and revocations without a restart.</summary>
public sealed class ListenerCertificatesSpec : IAsyncLifetime, IDisposable
{
    private readonly AccountsFixture _node = new() { UsesTls = true, Settings = ["kv-store.tls.client-certificates=required"] };
    private readonly TestAuthority _next = new("next");

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    public void Dispose() => _next.Dispose();

    [Fact]
    public async Task A_revoked_certificate_loses_its_connections_and_another_with_its_name_does_not()
    {
        using var stolen = Issue(_node.Authority, "writer");
        using var renewed = Issue(_node.Authority, "writer");
        await using var lost = await Connect(stolen);
        await using var kept = await Connect(renewed);
        Assert.True(await Answers(lost));
        await _node.Change(new AccountChange.Revoke(new RevokedCertificate(CertificateId.Of(stolen), stolen.Subject, 0)));
        Assert.False(await Receives(lost));
        Assert.False(await Admits(stolen));
        Assert.True(await Answers(kept));
        Assert.Contains(
            await _node.Node.Accounts.Audit.Read(10, _ => true), entry => entry.Detail == "the certificate CN=writer is revoked");
    }

    [Fact]
    public async Task The_authority_is_replaced_in_three_steps_and_only_the_last_closes_connections()
    {
        // Issuing the node's certificate briefly leaves only its own authority on disk, which a periodic check would load.
        _node.Services.GetRequiredService<ListenerTls>().Watch.Dispose();
        using var old = Issue(_node.Authority, "writer");
        using var current = Issue(_next, "writer");
        await using var connection = await Connect(old);
        Assert.False(await Admits(current));

        await Trust(_node.Authority, _next);
        Assert.True(await Admits(current) && await Admits(old));
        _next.Issue(_node.Folder, "node");
        await Trust(_node.Authority, _next);
        await using (var later = await Connect(current)) Assert.Equal("CN=next", later.RemoteCertificate!.Issuer);
        Assert.True(await Answers(connection));

        await Trust(_next);
        Assert.False(await Receives(connection));
        Assert.False(await Admits(old));
        Assert.True(await Admits(current));
    }

    [Fact]
    public async Task Files_that_are_damaged_or_would_cut_the_node_off_change_nothing()
    {
        using var client = Issue(_node.Authority, "writer");
        await Trust(_next);
        Assert.True(await Admits(client));
        await File.WriteAllTextAsync(Path.Combine(_node.Folder, "node.key"), "half a key");
        await Trust(_node.Authority);
        Assert.True(await Admits(client));
    }

    private static async Task<bool> Answers(SslStream connection)
    {
        await connection.WriteAsync("PING\r\n"u8.ToArray());
        return await Receives(connection);
    }

    /// <summary>Returns true when a reply arrives, and false when the connection ends.</summary>
    private static async Task<bool> Receives(SslStream connection)
    {
        try
        {
            return await connection.ReadAsync(new byte[256]).AsTask().WaitAsync(TimeSpan.FromMinutes(1)) > 0;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task Trust(params TestAuthority[] authorities)
    {
        await File.WriteAllLinesAsync(Path.Combine(_node.Folder, "node.ca.pem"), authorities.Select(authority => authority.Pem));
        _node.Services.GetRequiredService<ListenerTls>().Watch.Check();
    }

    private X509Certificate2 Issue(TestAuthority authority, string name)
    {
        authority.Issue(_node.Folder, name, isClient: true);
        var file = Path.Combine(_node.Folder, name);
        return X509Certificate2.CreateFromPemFile($"{file}.pem", $"{file}.key");
    }

    private async Task<bool> Admits(X509Certificate2 client)
    {
        try
        {
            await using var connection = await Connect(client);
            return await Answers(connection);
        }
        catch (Exception problem) when (problem is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private async Task<SslStream> Connect(X509Certificate2 client)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, _node.RedisPort);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            ClientCertificateContext = SslStreamCertificateContext.Create(client, [], offline: true),
            CertificateChainPolicy = PresentedChain.PolicyOf(
                [X509Certificate2.CreateFromPem(_node.Authority.Pem), X509Certificate2.CreateFromPem(_next.Pem)], []),
        });
        return stream;
    }
}
