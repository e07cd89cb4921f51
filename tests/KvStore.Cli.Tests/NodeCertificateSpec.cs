using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace KvStore.Cli;

/// <summary>Tests the host names in the certificates of kv cert node.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed partial class NodeCertificateSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-").FullName;

    private string Certificate => Path.Combine(_folder, "node.pem");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_wildcard_stands_for_one_label()
    {
        var (code, _, errors) = await Issue("*.kvstore.shop.svc");

        Assert.Equal(ExitCode.Done, code);
        Assert.DoesNotContain("warning", errors, StringComparison.Ordinal);
        Assert.True(Covers("kvstore-17.kvstore.shop.svc"));
        Assert.False(Covers("kvstore.shop.svc"));
        Assert.False(Covers("a.b.kvstore.shop.svc"));
    }

    [Fact]
    public async Task A_wildcard_before_a_single_label_is_issued_with_a_warning()
    {
        var (code, _, errors) = await Issue("*.kvstore");

        Assert.Equal(ExitCode.Done, code);
        Assert.Contains("warning: the certificate has '*.kvstore'", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("*")]
    [InlineData("*.")]
    [InlineData("*.*.svc")]
    [InlineData("kvstore-*.kvstore")]
    [InlineData("kvstore.*.svc")]
    [InlineData("*.192.0.2.1")]
    public async Task A_wildcard_must_be_the_whole_first_label_of_a_name(string host)
    {
        var (code, _, errors) = await Issue(host);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("'*.example.com'", errors, StringComparison.Ordinal);
        Assert.False(File.Exists(Certificate));
    }

    [Fact]
    public async Task The_certificate_for_Kubernetes_covers_the_Service_and_any_pod_from_another_namespace()
    {
        await Issue(HostsInManual(command: 0));

        Assert.All(
            ["localhost", "kvstore-clients", "kvstore-clients.shop", "kvstore-clients.shop.svc", "kvstore-9.kvstore.shop.svc"],
            host => Assert.True(Covers(host), host));
    }

    [Fact]
    public void The_renewed_certificate_for_Kubernetes_has_the_same_names() =>
        Assert.Equal(HostsInManual(command: 0), HostsInManual(command: 1));

    private async Task<(int Code, string Output, string Errors)> Issue(params string[] hosts)
    {
        await JsonOutputSpec.Kv("cert", "ca", "--out", _folder);
        return await JsonOutputSpec.Kv(["cert", "node", "--name", "node", "--out", _folder, "--host", .. hosts]);
    }

    private bool Covers(string host)
    {
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(Certificate);
        return certificate.MatchesHostname(host, allowWildcards: true, allowCommonName: false);
    }

    /// <summary>Returns the hosts of one command of the manual, for the namespace "shop".</summary>
    private static string[] HostsInManual(int command, [CallerFilePath] string here = "")
    {
        var page = File.ReadAllText(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "operations", "kubernetes.md"))
            .ReplaceLineEndings("\n")
            .Replace("\\\n", "", StringComparison.Ordinal)
            .Replace("$NS", "shop", StringComparison.Ordinal);
        return Hosts().Matches(page)[command].Groups[1].Value.Split([' ', '"'], StringSplitOptions.RemoveEmptyEntries);
    }

    [GeneratedRegex("kv cert node --name node .*?--host (.+)")]
    private static partial Regex Hosts();
}
