using KvStore.Core.Accounts;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>A revocation that would separate all nodes is refused, because undoing it needs a majority.</summary>
public sealed class RevokedIssuerSpec : IAsyncLifetime
{
    private readonly AccountsFixture _node = new() { UsesTls = true, Issuer = "nodes" };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task The_issuer_of_the_nodes_cannot_be_revoked_but_another_can()
    {
        var handler = new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = _node.Authority.Policy() } };
        using var admin = new HttpCaller(_node, "admin", handler: handler);

        var refused = await admin.Send(Revocation("nodes"));

        Assert.Equal(409, refused.Status);
        Assert.Contains("no majority", refused.Body, StringComparison.Ordinal);
        Assert.Empty(_node.Node.Ring.Accounts.Revoked);
        Assert.Equal(200, await admin.Status(Revocation("applications")));
    }

    private string Revocation(string issuer)
    {
        var id = CertificateId.Of(_node.Authority.Intermediate(issuer));
        return $"POST /v1/revoked-certificates?issuer={Uri.EscapeDataString(id.Issuer)}&serial={id.Serial}";
    }
}
