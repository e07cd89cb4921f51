using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;

namespace KvStore.Listeners.Tests.Settings;

/// <summary>Checks that docker/compose.yaml and docker/node.conf together configure five nodes of one ring.</summary>
public sealed partial class ContainerSpec
{
    private static readonly string Docker = Path.Combine(RepositoryRoot(), "docker");

    [Fact]
    public void Every_node_of_the_composed_cluster_is_one_of_its_founders_and_open_only_behind_TLS_and_a_password()
    {
        var compose = File.ReadAllText(Path.Combine(Docker, "compose.yaml"));
        var shared = Common().Matches(compose).Select(Variable).ToList();
        var own = Own().Matches(compose).ToList();
        var nodes = own.ConvertAll(node => Read([.. shared, Variable(node)]));

        Assert.Equal(5, nodes.Count);
        Assert.DoesNotContain("NODE__ID", compose, StringComparison.Ordinal);
        Assert.All(nodes, node => Assert.True(node.Node.Cluster is { InitialNodes: 5, IsMembershipAutomatic: true }));
        Assert.Equal(own.Select(node => $"{node.Groups["value"].Value}:4053"), nodes[0].Node.Cluster.Seeds);
        Assert.All(nodes, node =>
            Assert.Equal((IPAddress.Any, "secret"), (node.Listeners.Resp.Endpoint.Address, node.Listeners.Resp.Password)));
        Assert.All(nodes, node => Assert.Empty(node.Listeners.Exposed));
    }

    [Fact]
    public void Composed_nodes_publish_their_remoting_port_and_a_protected_console_on_loopback_only()
    {
        var compose = File.ReadAllText(Path.Combine(Docker, "compose.yaml"));
        var variables = Common().Matches(compose).Select(Variable).Append(Variable(Own().Match(compose)));
        var console = Regex.Match(compose, @"command: \[--set, (\S+)\]").Groups[1].Value;

        Assert.True(Read(variables, console).Listeners.ProtectsConsole);
        Assert.Equal(5, Regex.Count(compose, @"ports: \[(""127\.0\.0\.1:\d+:\d+""(, )?){4}\]"));
        Assert.Equal(5, Regex.Count(compose, @"REMOTING__PUBLIC_ADDRESS: ""(127\.0\.0\.1:\d+)"".*\n +ports: .*""\1:4053"""));
    }

    [Fact]
    public void All_pods_have_the_same_settings_and_find_each_other_before_they_are_ready()
    {
        var file = Manifest("kvstore.yaml");
        var expanded = file.Replace("$(POD)", "kvstore-0", StringComparison.Ordinal)
            .Replace("$(NAMESPACE)", "shop", StringComparison.Ordinal);
        var initialNodes = InitialNodes().Match(file).Groups[1].Value;
        var variables = OfPod().Matches(expanded).Select(Variable).Concat(
        [
            new("KV_STORE__LISTENERS__RESP__PASSWORD", "secret"), new("KV_STORE__LISTENERS__HTTP__PASSWORD", "secret"),
            new("KV_STORE__CLUSTER__INITIAL_NODES", initialNodes),
        ]);
        var cluster = Read(variables).Node.Cluster;

        Assert.Equal(("kvstore:4053", true), (Assert.Single(cluster.Seeds), cluster.IsMembershipAutomatic));
        Assert.Contains($"replicas: {cluster.InitialNodes}\n", file, StringComparison.Ordinal);
        Assert.Contains("publishNotReadyAddresses: true", file, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CLUSTER_PORT", "4053", "needs kv-store.cluster.seeds")]
    [InlineData("CLUSTER_SEEDS", "n1:4053", "Set akka.remote.dot-netty.tcp.public-hostname")]
    public void A_node_that_could_not_find_the_others_or_be_found_does_not_start(string name, string value, string advice) =>
        Assert.Contains(
            advice,
            Assert.Throws<SettingsException>(() => Read([new("KV_STORE__CLUSTER__INITIAL_NODES", "3"), new(name, value)]))
                .Message,
            StringComparison.Ordinal);

    [Fact]
    public void No_service_looks_for_the_image_in_a_registry()
    {
        var lines = File.ReadLines(Path.Combine(Docker, "compose.yaml")).Select(line => line.Trim())
            .Where(line => !line.StartsWith('#')).ToList();
        var afterImages = lines
            .Where((_, number) => number > 0 && lines[number - 1].StartsWith("image:", StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(afterImages);
        Assert.All(afterImages, line => Assert.Equal("pull_policy: never", line));
    }

    [Fact]
    public void A_pod_may_take_a_day_to_join_or_to_hand_over_its_data()
    {
        var file = Manifest("kvstore.yaml");
        var probe = StartupProbe().Match(file);

        Assert.Contains("{ name: KV_STORE__KUBERNETES__STATEFUL_SET, value: kvstore }", file, StringComparison.Ordinal);
        Assert.Contains("\n      terminationGracePeriodSeconds: 86400\n", file, StringComparison.Ordinal);
        Assert.True(probe.Success);
        Assert.True(TimeToFail(probe) >= TimeSpan.FromDays(1));
    }

    [Fact]
    public void Composed_nodes_start_after_a_reboot_and_every_container_limits_its_memory()
    {
        var compose = File.ReadAllText(Path.Combine(Docker, "compose.yaml"));
        var pod = Manifest("kvstore.yaml");

        Assert.Contains("\n  restart: unless-stopped", compose, StringComparison.Ordinal);
        Assert.Contains("\n  mem_limit: ", compose, StringComparison.Ordinal);
        Assert.Matches(@"limits:\s+memory: (\w+)\s+requests:\s+cpu: \w+\s+memory: \1\n", pod);
    }

    [Theory]
    [InlineData("kvstore.yaml", "PUBLIC_HOSTNAME, value: $(POD).kvstore.$(NAMESPACE).svc }")]
    [InlineData("backup.yaml", "https://kvstore-0.kvstore.$(NAMESPACE).svc:8080")]
    [InlineData("restore.yaml", "https://kvstore-0.kvstore.$(NAMESPACE).svc:8080")]
    public void Pods_are_addressed_by_names_that_resolve_in_every_namespace(string name, string address)
    {
        var file = Manifest(name);
        var definition = file.IndexOf(
            "{ name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }", StringComparison.Ordinal);

        // Kubernetes expands only the variables that are defined earlier.
        Assert.InRange(definition, 0, file.IndexOf(address, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("kvstore.yaml")]
    [InlineData("backup.yaml")]
    [InlineData("restore.yaml")]
    public void Every_pod_meets_the_restricted_level_and_has_a_temporary_folder_beside_its_read_only_root(string name)
    {
        var file = Manifest(name);
        string[] settings =
        [
            "runAsNonRoot: true", "allowPrivilegeEscalation: false", "capabilities: { drop: [ALL] }",
            "type: RuntimeDefault", "readOnlyRootFilesystem: true",
            "{ name: tmp, mountPath: /tmp }", "{ name: tmp, emptyDir: {} }",
        ];

        Assert.All(settings, setting => Assert.Contains(setting, file, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("backup.yaml")]
    [InlineData("restore.yaml")]
    public void Only_the_nodes_get_a_token_for_the_Kubernetes_API(string name) =>
        Assert.Contains("automountServiceAccountToken: false", Manifest(name), StringComparison.Ordinal);

    [Fact]
    public void The_image_and_the_chart_have_the_version_of_the_release()
    {
        var version = typeof(ContainerSpec).Assembly.GetName().Version!.ToString(3);
        var chart = File.ReadAllText(Path.Combine(Docker, "chart", "Chart.yaml"));
        var image = File.ReadAllText(Path.Combine(Docker, "Dockerfile"));

        Assert.Contains($"\nversion: {version}\nappVersion: {version}\n", chart, StringComparison.Ordinal);
        Assert.Contains($"org.opencontainers.image.version=\"{version}\"", image, StringComparison.Ordinal);
    }

    [Fact]
    public void Probes_start_no_process_and_restart_a_node_only_after_minutes()
    {
        var probes = HttpProbe().Matches(Manifest("kvstore.yaml"));

        Assert.Equal(
            ["startup: live", "readiness: ready", "liveness: live"],
            probes.Select(probe => $"{probe.Groups["kind"]}: {probe.Groups["check"]}"));
        Assert.True(TimeToFail(probes[2]) >= TimeSpan.FromMinutes(5));
    }

    [Fact]
    public void Compose_waits_until_the_nodes_are_ready_and_does_not_probe_the_backup()
    {
        var compose = File.ReadAllText(Path.Combine(Docker, "compose.yaml"));

        Assert.Matches(@"\nx-node: &node\n(  .*\n)*  healthcheck: \{ test: \[CMD, kv-probe, ready\]", compose);
        Assert.Matches(@"\n  backup:\n    <<: \*container\n(    .*\n)*.*n1: \{ condition: service_healthy \}", compose);
    }

    [Fact]
    public void Kv_in_a_container_contacts_the_node_of_that_container()
    {
        var compose = File.ReadAllText(Path.Combine(Docker, "compose.yaml"));
        var sixth = File.ReadAllText(Path.Combine(RepositoryRoot(), "docs", "operations", "containers.md"));

        Assert.Equal(6, Regex.Count(compose + sixth, @"PUBLIC_HOSTNAME: (n\d), KV_NODE: ""https://\1:8080"""));
        Assert.Contains("name: KV_NODE, value: \"https://localhost:8080\"", Manifest("kvstore.yaml"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RESP", 6379)]
    [InlineData("HTTP", 8080)]
    [InlineData("REMOTING", 4053)]
    public void The_sixth_node_of_the_manual_advertises_a_published_port(string listener, int port)
    {
        var page = File.ReadAllText(Path.Combine(RepositoryRoot(), "docs", "operations", "containers.md"));

        Assert.Contains($"{listener}__PUBLIC_ADDRESS: \"127.0.0.1:{port + 5}\"", page, StringComparison.Ordinal);
        Assert.Contains($"\"127.0.0.1:{port + 5}:{port}\"", page, StringComparison.Ordinal);
    }

    private static string Manifest(string name) =>
        File.ReadAllText(Path.Combine(RepositoryRoot(), "docs", "operations", "kubernetes", name));

    private static TimeSpan TimeToFail(Match probe)
    {
        var period = int.Parse(probe.Groups["period"].Value, CultureInfo.InvariantCulture);
        var failures = int.Parse(probe.Groups["failures"].Value, CultureInfo.InvariantCulture);
        return TimeSpan.FromSeconds(period * failures);
    }

    private static (NodeSettings Node, ListenerSettings Listeners) Read(
        IEnumerable<KeyValuePair<string, string>> environment, params string[] given)
    {
        var reader = NodeConfiguration.Load(
            Path.Combine(Docker, "node.conf"), environment, ["akka.remote.dot-netty.tcp.enable-ssl=on", .. given]).NewReader();
        var settings = (NodeSettings.Read(reader), ListenerSettings.Read(reader));
        reader.ThrowIfAny();
        return settings;
    }

    private static KeyValuePair<string, string> Variable(Match match)
    {
        var value = match.Groups["value"].Value;
        return new(match.Groups["name"].Value, value.StartsWith("${KV_PASSWORD", StringComparison.Ordinal) ? "secret" : value);
    }

    private static string RepositoryRoot()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "KvStore.sln"))) folder = Path.GetDirectoryName(folder)!;
        return folder;
    }

    [GeneratedRegex("^  (?<name>KV_STORE__[A-Z0-9_]+|CLUSTER_SEEDS): (?<value>.+)$", RegexOptions.Multiline)]
    private static partial Regex Common();

    [GeneratedRegex("name: (?<name>[A-Z_]+), value: \"?(?<value>[^\" ]+)")]
    private static partial Regex OfPod();

    [GeneratedRegex("(?<name>AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME): (?<value>n[0-9])")]
    private static partial Regex Own();

    [GeneratedRegex("initial-nodes: \"([0-9]+)\"")]
    private static partial Regex InitialNodes();

    [GeneratedRegex("startupProbe: .* periodSeconds: (?<period>[0-9]+), failureThreshold: (?<failures>[0-9]+)")]
    private static partial Regex StartupProbe();

    [GeneratedRegex(@"(?<kind>\w+)Probe:\s+\{ httpGet: \{ path: /health/(?<check>\w+), port: http, scheme: HTTPS \}"
        + ".* periodSeconds: (?<period>[0-9]+), failureThreshold: (?<failures>[0-9]+)")]
    private static partial Regex HttpProbe();
}
