using KvStore.Client;

namespace KvStore.EndToEnd;

/// <summary>
/// Tests that a node's ports are reachable from other machines only with TLS, and only by authenticated clients.
/// </summary>
[Trait("Part", "operations")]
public sealed class SecuredListenersSpec : IAsyncLifetime
{
    private const int WrongConfiguration = 3;
    private static readonly int Offset = TestPorts.OffsetOf(nameof(SecuredListenersSpec));
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-listeners-").FullName;
    private readonly NodePorts _ports = NodePorts.Of(Offset, 1);

    public async Task InitializeAsync()
    {
        foreach (var arguments in
            (string[][])[["ca"], ["node", "--name", "n1", "--host", "localhost"], ["client", "--name", "app"]])
            Assert.Equal(0, (await Programs.Kv(["cert", .. arguments, "--out", _folder])).ExitCode);
    }

    public Task DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return Task.CompletedTask;
    }

    [Fact]
    public async Task A_non_loopback_listener_without_TLS_or_a_password_stops_the_start()
    {
        await using var node = Node(
            """kv-store.listeners { resp.host = "0.0.0.0", http { host = "0.0.0.0", password = "secret" } }""");
        node.Start();
        Assert.Equal(WrongConfiguration, await node.Ended());
        Assert.Contains(
            "resp.host: 0.0.0.0 is not loopback, and this port has no TLS (kv-store.tls.certificate, "
            + "key and ca) and no authentication",
            node.Log, StringComparison.Ordinal);
        Assert.Contains(
            "http.host: 0.0.0.0 is not loopback, and this port has no TLS (kv-store.tls.certificate, key and ca). Set that",
            node.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_the_insecure_setting_a_listener_is_open_and_logs_a_warning()
    {
        await using var node = Node("""kv-store.listeners { insecure = on, resp.host = "0.0.0.0" }""");
        node.Start(init: true);
        await Serves(node);
        await Waiting.Until(
            () => Task.FromResult(node.Log.Contains("A port is open outside this machine", StringComparison.Ordinal)),
            "it says so");
        Assert.Equal("PONG", (await Programs.RedisCli(_ports.Resp, "PING")).Output);
    }

    [Fact]
    public async Task With_TLS_and_a_password_only_authenticated_clients_are_served()
    {
        await using var node = Node($$"""
            {{Tls()}}
            kv-store.listeners { resp { host = "0.0.0.0", password = "secret" }, http { host = "0.0.0.0", password = "secret" } }
            """);
        node.Start(init: true);
        await Serves(node);
        Assert.StartsWith("NOAUTH", (await Redis("PING")).Output, StringComparison.Ordinal);
        Assert.Equal("PONG", (await Redis("-a", "secret", "--no-auth-warning", "PING")).Output);
        Assert.Equal("401", await Curl("/v1/status"));
        Assert.Equal("401", await Curl("/v1/status", "-u", "default:wrong"));
        Assert.Equal("200", await Curl("/v1/status", "-u", "default:secret"));
        Assert.Equal("200", await Curl("/health/ready"));
        Assert.Contains("Set KV_PASSWORD", (await Ring()).Errors, StringComparison.Ordinal);
        Assert.Equal(0, (await Ring("KV_PASSWORD=secret")).ExitCode);
    }

    [Fact]
    public async Task With_client_certificates_required_a_client_without_one_is_not_served()
    {
        await using var node = Node($$"""
            {{Tls("client-certificates = required")}}
            kv-store.listeners { resp.host = "0.0.0.0", http.host = "0.0.0.0" }
            """);
        node.Start(init: true);
        await Serves(node);
        Assert.NotEqual("PONG", (await Redis("PING")).Output);
        Assert.Equal("PONG", (await Redis("--cert", File("app.pem"), "--key", File("app.key"), "PING")).Output);
        Assert.Equal("000", await Curl("/v1/status"));
        Assert.Equal("200", await Curl("/v1/status", "--cert", File("app.pem"), "--key", File("app.key")));
        foreach (var check in (string[])["live", "ready"]) Assert.Equal(new Ended(0, "", ""), await Probe(check));
        // A certificate that the client ports accept is not accepted as a node's.
        var refused = await Assert.ThrowsAsync<KvConnectException>(() => KvClient.ConnectAsync(
            [$"127.0.0.1:{_ports.Remoting}"],
            new KvClientOptions
            {
                AuthorityFile = File("ca.pem"),
                CertificateFile = File("app.pem"),
                KeyFile = File("app.key"),
                ConnectTimeout = TimeSpan.FromMinutes(1),
            }));
        Assert.StartsWith("NOAUTH ", refused.Message, StringComparison.Ordinal);
        await node.Stop();
        Assert.Equal(1, (await Probe("live")).ExitCode);
    }

    /// <summary>The container's probe, with the node's own certificate.</summary>
    private Task<Ended> Probe(string check) => Programs.Run("env",
    [
        $"KV_CERT={File("n1.pem")}", $"KV_KEY={File("n1.key")}", $"KV_STORE__LISTENERS__HTTP__PORT={_ports.Http}",
        Path.Combine(Programs.Root, "docker", "probe"), check,
    ]);

    private RealNode Node(string settings) => new(Path.Combine(_folder, "node"), _ports, $$"""
        {{settings}}
        kv-store.node.id = "{{NodeGroup.IdOf(1)}}"
        kv-store.cluster.members = ["{{NodeGroup.IdOf(1)}}@127.0.0.1:{{_ports.Remoting}}"]
        kv-store.quorum { n = 1, r = 1, w = 1 }
        """);

    private static string Tls(string more = "") =>
        $"kv-store.tls {{ certificate = \"../n1.pem\", key = \"../n1.key\", ca = \"../ca.pem\"\n{more} }}";

    private static Task Serves(RealNode node) => Waiting.Until(
        () =>
        {
            if (!node.IsRunning) Assert.Fail($"the node has ended:\n{node.Log}");
            return Task.FromResult(node.Log.Contains("settings  node.conf", StringComparison.Ordinal));
        },
        "the node serves");

    private Task<Ended> Redis(params string[] command) =>
        Programs.RedisCli(_ports.Resp, ["--tls", "--cacert", File("ca.pem"), .. command]);

    private async Task<string> Curl(string path, params string[] arguments) => (await Programs.Run("curl",
        [
            "-s", "-o", "/dev/null", "-w", "%{http_code}", "--cacert", File("ca.pem"), .. arguments,
            $"https://localhost:{_ports.Http}{path}",
        ])).Output;

    /// <summary>Runs kv ring against this node, with the given environment variables.</summary>
    private Task<Ended> Ring(params string[] variables) => Programs.Run(
        "env",
        [$"KV_CA={File("ca.pem")}", .. variables, "dotnet", Programs.Cli, "ring", "--node", $"https://localhost:{_ports.Http}"]);

    private string File(string name) => Path.Combine(_folder, name);
}
