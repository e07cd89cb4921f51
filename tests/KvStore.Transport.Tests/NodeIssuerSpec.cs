using System.Net;
using KvStore.Transport.Tls;

namespace KvStore.Transport.Tests;

/// <summary>Tests which of the certificates under one root count as a node's.</summary>
public sealed class NodeIssuerSpec : IDisposable
{
    private const string Ours = "ours", Sibling = "sibling";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-issuers-").FullName;
    private readonly TestAuthority _company = new("company");

    public void Dispose()
    {
        _company.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(Ours, Sibling)]
    [InlineData(Ours, null)]
    [InlineData(null, Sibling)]
    public async Task A_certificate_of_another_issuer_is_refused_in_both_directions(string? issuer, string? otherIssuer)
    {
        await using var node = Start("node", issuer);
        await using var other = Start("other", otherIssuer, alsoTrusts: issuer);

        Assert.Null((await Connections(node).OpenConnection(other.Address, "link", 1024)).DirectConnection);
        Assert.Contains("the issuer of the nodes", await node.Says("its certificate CN=other"), StringComparison.Ordinal);
        Assert.Null((await Connections(other).OpenConnection(node.Address, "link", 1024)).DirectConnection);
    }

    [Fact]
    public async Task Nodes_of_two_issuers_connect_if_the_CA_file_lists_both()
    {
        await using var here = Start("here", Ours, alsoTrusts: "next");
        await using var there = Start("there", "next", alsoTrusts: Ours);
        var accepted = new TaskCompletionSource<PeerKind>();
        Connections(there).Answer("other-link", 1024, connection => accepted.SetResult(connection.Channel.Peer.Kind));

        Assert.NotNull((await Connections(here).OpenConnection(there.Address, "other-link", 1024)).DirectConnection);
        Assert.Equal(PeerKind.Node, await accepted.Task.WaitAsync(TestSystem.Timeout));
    }

    [Theory]
    [InlineData("127.0.0.1", null, true)]
    [InlineData("192.0.2.7", Ours, true)]
    [InlineData("192.0.2.7", null, false)]
    public async Task An_application_checks_the_host_name_unless_it_knows_the_issuer(string host, string? listed, bool connects)
    {
        _company.Host = IPAddress.Parse(host);
        await using var server = Start("server", Ours, alsoTrusts: listed);
        SocketTransport.Of(server.System)!.Tls!.AdmitsApplications = true;
        await using var application = new TestSystem(settings: $$"""
            akka.remote.flush-wait-on-shutdown = 50ms
            akka.remote.dot-netty.tcp {
              enable-ssl = on
              ssl.pem.ca = "{{Path.Combine(_folder, "server.ca.pem").Replace('\\', '/')}}"
            }
            """);

        var opened = await Connections(application).OpenConnection(server.Address, "link", 1024);

        Assert.Equal(connects, opened.DirectConnection is not null);
        if (!connects) Assert.Contains("add its issuer", await application.Says("is not for"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_renewed_certificate_without_key_usages_is_not_loaded()
    {
        await using var node = Start("node", Ours);
        var watch = SocketTransport.Of(node.System)!.Tls!.Watch;

        _company.IssueBy(_folder, "node", Ours);
        watch.Check();
        watch.Check();

        Assert.Contains("serverAuth and clientAuth", await node.Says("keeps its previous"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_root_that_is_left_in_the_CA_file_without_its_intermediate_is_refused()
    {
        using var next = new TestAuthority("next");
        await using var node = Start("node", Ours, alsoTrusts: Ours);

        next.Issue(_folder, "renewed");
        File.WriteAllText(Path.Combine(_folder, "node.ca.pem"), $"{_company.Pem}\n{next.Pem}");
        foreach (var kind in (string[])["key", "pem"])
            File.Copy(Path.Combine(_folder, $"renewed.{kind}"), Path.Combine(_folder, $"node.{kind}"), overwrite: true);

        Assert.Contains("CN=company", await node.Says("would trust everything that it signs"), StringComparison.Ordinal);
    }

    private static Connections.Connector Connections(TestSystem system) => SocketTransport.Of(system.System)!.Connections;

    private TestSystem Start(string name, string? issuer, string? alsoTrusts = null)
    {
        _company.IssueBy(_folder, name, issuer, TestAuthority.ServerUse, TestAuthority.ClientUse);
        var path = Path.Combine(_folder, name).Replace('\\', '/');
        if (alsoTrusts is not null)
            File.AppendAllText($"{path}.ca.pem", $"\n{_company.Intermediate(alsoTrusts).ExportCertificatePem()}");
        var system = new TestSystem(settings: $$"""
            akka.remote.flush-wait-on-shutdown = 50ms
            akka.remote.dot-netty.tcp {
              enable-ssl = on
              ssl.pem { certificate = "{{path}}.pem", key = "{{path}}.key", ca = "{{path}}.ca.pem" }
            }
            """);
        Connections(system).Answer("link", 1024, _ => { });
        return system;
    }
}
