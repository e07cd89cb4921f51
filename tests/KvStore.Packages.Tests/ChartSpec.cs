namespace KvStore.Packages;

/// <summary>Renders the Helm chart without a cluster. KvStore.Containers.Tests installs it.</summary>
public sealed class ChartSpec : IDisposable
{
    private const string Helm = "PATH=$PWD/artifacts/kubernetes-helm/bin:$PATH helm";
    private const string Template = $"{Helm} template kvstore docker/chart --namespace shop";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-chart-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_generated_files_are_current()
    {
        await Run($"eng/generate-manifests '{_folder}'");

        var generated = Directory.GetFiles(_folder, "*", SearchOption.AllDirectories);
        Assert.Equal(4, generated.Length);
        Assert.All(generated, file => Assert.Equal(
            File.ReadAllText(file), File.ReadAllText(Path.Combine(FreshUser.Repository, Path.GetRelativePath(_folder, file)))));
    }

    [Fact]
    public async Task Secrets_that_are_generated_without_access_to_the_cluster_are_immutable()
    {
        var secrets = (await Run($"{Template} --show-only templates/secrets.yaml")).Split("kind: Secret")[1..];

        Assert.Equal(3, secrets.Length);
        Assert.All(secrets, secret => Assert.Contains("\nimmutable: true\n", secret, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("replicas: 6", "kind: NetworkPolicy")]
    [InlineData("sites: [eu-west-1a", "--set=kv-store.cluster.sites=[\\\"eu-west-1a\\\",")]
    public async Task The_values_in_the_manual_are_accepted(string block, string rendered)
    {
        var values = Path.Combine(_folder, "values.yaml");
        await File.WriteAllTextAsync(values, Readme.BlockOf("docs/operations/kubernetes.md", block));

        await Run($"{Helm} lint --strict docker/chart --values '{values}'");
        Assert.Contains(rendered, await Run($"{Template} --values '{values}'"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("replica=5", "'replica' not allowed")]
    [InlineData("backup.user=ops", "needs backup.passwordSecret")]
    [InlineData("tls.requireClientCertificates=true,monitoring.serviceMonitor=true", "needs monitoring.certificateSecret")]
    [InlineData("zones.sites={a,b,c}", "needs zones.enabled")]
    [InlineData("zones.enabled=true,zones.sites={a,b,c,d}", "each site needs a node")]
    [InlineData("tls.certManager.enabled=true,tls.existingSecret=mine", "exclude each other")]
    [InlineData("backup.destination=/backups", "lost with its pod")]
    [InlineData("backup.destination=/backups/../tmp,backup.claim=mine", "lost with its pod")]
    [InlineData("backup.destination=s3://b/p/,restore.from=s3://b/p", "belongs to one cluster")]
    public async Task Values_that_cannot_work_are_refused(string values, string reason) =>
        Assert.Contains(reason, await Run($"! {Template} --set '{values}' 2>&1"), StringComparison.Ordinal);

    [Fact]
    public async Task Only_an_installation_restores()
    {
        const string restore = $"{Template} --set restore.from=s3://b/p";

        Assert.Contains("{ helm.sh/hook: post-install,", await Run(restore), StringComparison.Ordinal);
        Assert.DoesNotContain("kind: Job", await Run($"{restore} --no-hooks"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_cert_manager_the_chart_generates_no_certificate_and_maps_the_keys_of_its_Secret()
    {
        var rendered = await Run($"{Template} --set tls.certManager.enabled=true,backup.destination=s3://b/p");

        Assert.DoesNotContain("node.key:", rendered, StringComparison.Ordinal);
        Assert.Contains("\"*.kvstore.shop.svc\"", rendered, StringComparison.Ordinal);
        Assert.Contains("{ key: tls.key, path: node.key }", rendered, StringComparison.Ordinal);
        Assert.Contains("items: [{ key: ca.crt, path: ca.pem }]", rendered, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_network_policy_without_clients_admits_only_the_pods_of_the_release()
    {
        var policy = await Run($"{Template} --set networkPolicy.enabled=true --show-only templates/network-policy.yaml");

        Assert.Single(policy.Split('\n'), line => line.Contains("from:", StringComparison.Ordinal));
        Assert.Contains("values: [kvstore, kvstore-backup, kvstore-restore]", policy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_alerts_are_valid_and_every_metric_in_them_is_limited_to_the_release()
    {
        var rules = Path.Combine(_folder, "rules.yml");
        var render = $"{Template} --set monitoring.prometheusRule=true --show-only templates/monitoring.yaml";
        await Run($"{render} | sed '1,/^spec:/d' > '{rules}'");

        Assert.Matches("SUCCESS: [1-9][0-9]+ rules found", await Run($"promtool check rules '{rules}'"));
        Assert.DoesNotMatch(
            @"\b(kv_[a-z_]+\b|expr: up)(?!\{namespace=""shop"",job=""kvstore"")", await File.ReadAllTextAsync(rules));
    }

    private static async Task<string> Run(string line) => (await Shell.Run(FreshUser.Repository, line)).Output;
}
