using System.Net;
using KvStore.Cli.Nodes;
using KvStore.Client;
using KvStore.Node.Settings;
using KvStore.TestSupport.Processes;

namespace KvStore.Cli;

/// <summary>Tests the rights of client certificates, at a node whose issuer is one of several under a company's root.</summary>
public sealed class ClientCertificateSpec(ClientCertificateSpec.CompanyNode node)
    : IClassFixture<ClientCertificateSpec.CompanyNode>
{
    private const string Ours = "ours", Sibling = "sibling";
    private const string ServerUse = TestAuthority.ServerUse, ClientUse = TestAuthority.ClientUse;

    [Fact]
    public async Task A_certificate_without_key_usages_has_the_rights_of_its_account()
    {
        await using var client = await Connect(node, Issue("reader", Ours));

        var write = await client.OverwriteAsync("price", "0");

        Assert.Equal(WriteStatus.NotDone, write.Status);
        Assert.StartsWith("NOPERM Account 'reader'", write.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_of_a_sibling_issuer_does_not_log_in()
    {
        using var http = NewClient(Issue("admin", Sibling, ServerUse, ClientUse));

        await Assert.ThrowsAsync<HttpRequestException>(() => Status(http));
    }

    [Fact]
    public async Task With_the_root_as_the_client_CA_a_sibling_has_only_the_rights_of_its_account()
    {
        var open = new AccountsFixture { UsesTls = true, Issuer = Ours, Settings = ["kv-store.tls.client-ca=node.ca.pem"] };
        await open.InitializeAsync();
        try
        {
            open.Authority.IssueBy(open.Folder, "reader", Sibling, ServerUse, ClientUse);
            await using var client = await Connect(open, Path.Combine(open.Folder, "reader"));

            var write = await client.OverwriteAsync("price", "0");

            Assert.StartsWith("NOPERM Account 'reader'", write.Problem, StringComparison.Ordinal);
        }
        finally
        {
            await open.DisposeAsync();
        }
    }

    [Fact]
    public async Task Kv_sends_the_issuer_that_follows_its_certificate()
    {
        using var http = NewClient(Issue("admin", Ours, ClientUse));

        Assert.Equal(HttpStatusCode.OK, await Status(http));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task The_probe_of_a_container_sends_the_issuer_that_follows_its_certificate()
    {
        var path = Issue("probe", Ours, ClientUse);

        var probe = await Programs.Run("env",
        [
            $"KV_CERT={path}.pem", $"KV_KEY={path}.key", $"KV_STORE__LISTENERS__HTTP__PORT={node.HttpPort}",
            Path.Combine(Programs.Root, "docker", "probe"), "live",
        ]);

        Assert.Equal(new Ended(0, "", ""), probe);
    }

    [Fact]
    public async Task A_running_kv_uses_a_renewed_certificate_and_keeps_it_while_the_files_do_not_match()
    {
        var path = Issue("writer", Sibling, ClientUse);
        using var http = NewClient(path);
        await Assert.ThrowsAsync<HttpRequestException>(() => Status(http));

        Issue("writer", Ours, ClientUse);
        Assert.Equal(HttpStatusCode.OK, await Status(http));

        await File.WriteAllTextAsync($"{path}.key", "half a file");
        Assert.Equal(HttpStatusCode.OK, await Status(http));
    }

    [Fact]
    public async Task A_node_whose_certificate_lacks_the_key_usages_does_not_start()
    {
        var plain = new AccountsFixture { UsesTls = true, Uses = [] };
        try
        {
            var refusal = await Assert.ThrowsAsync<SettingsException>(plain.InitializeAsync);

            Assert.Contains("serverAuth and clientAuth", refusal.Message, StringComparison.Ordinal);
            Assert.Contains("kv cert node", refusal.Message, StringComparison.Ordinal);
        }
        finally
        {
            await plain.DisposeAsync();
        }
    }

    private static Task<KvClient> Connect(AccountsFixture to, string path) => KvClient.ConnectAsync(
        [$"127.0.0.1:{to.RemotingPort}"],
        HangGuard.ClientOptions with
        {
            AuthorityFile = $"{path}.ca.pem",
            CertificateFile = $"{path}.pem",
            KeyFile = $"{path}.key",
        });

    private static async Task<HttpStatusCode> Status(HttpClient http)
    {
        using var response = await http.GetAsync(new Uri("/v1/buckets", UriKind.Relative));
        return response.StatusCode;
    }

    /// <summary>Returns the path of the files, without their extensions.</summary>
    private string Issue(string name, string issuer, params string[] uses)
    {
        node.Authority.IssueBy(node.Folder, name, issuer, uses);
        return Path.Combine(node.Folder, name);
    }

    private HttpClient NewClient(string path) =>
        new ClientCredentials { IsTls = true, Ca = $"{path}.ca.pem", Certificate = $"{path}.pem", Key = $"{path}.key" }
            .NewClient($"127.0.0.1:{node.HttpPort}", HangGuard.Timeout);

    public sealed class CompanyNode : AccountsFixture
    {
        public CompanyNode()
        {
            UsesTls = true;
            Issuer = Ours;
            Settings = ["kv-store.tls.client-certificates=required"];
        }
    }
}
