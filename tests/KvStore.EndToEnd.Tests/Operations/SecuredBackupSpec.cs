using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>
/// Tests the commands that copy a cluster's data when every port requires TLS and a password. kv is given one node and discovers
/// the others.
/// </summary>
[Trait("Part", "operations")]
public sealed class SecuredBackupSpec : IAsyncLifetime
{
    private static readonly int Offset = TestPorts.OffsetOf(nameof(SecuredBackupSpec));
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-guarded-").FullName;
    private RealNode[] _nodes = [];

    public async Task InitializeAsync()
    {
        foreach (var arguments in (string[][])[["ca"], ["node", "--name", "n", "--host", "127.0.0.1"]])
            Assert.Equal(0, (await Programs.Kv(["cert", .. arguments, "--out", _folder])).ExitCode);
        _nodes = [Node(1), Node(2), Node(3)];
        foreach (var node in _nodes) node.Start(init: true);
        foreach (var node in _nodes)
            await Waiting.Until(async () => await Redis(node, "HSET", "cart", "milk", "2") is "0" or "1", "a node takes hashes");
    }

    public async Task DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task With_the_password_a_key_comes_back_from_a_backup_and_from_an_export()
    {
        var refused = await Kv("wrong", "backup", File("backups"));
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("KV_PASSWORD", refused.Errors, StringComparison.Ordinal);

        await Does("upgrade", "--check", "--wait", "100");
        var made = JsonElement.Parse(await Does("backup", File("backups"), "--strict", "--json"));
        Assert.Equal(
            3,
            made.GetProperty("backup").GetProperty("nodes").EnumerateArray()
                .Count(node => node.GetProperty("copied").GetBoolean()));
        await Does("export", File("keys.jsonl"));

        foreach (var back in (string[][])[["restore", File("backups"), "--key", "cart", "--yes"], ["import", File("keys.jsonl")]])
        {
            Assert.Equal("1", await Redis("DEL", "cart"));
            await Does(back);
            Assert.Equal("2", await Redis("HGET", "cart", "milk"));
        }
    }

    [Fact]
    public async Task The_restarted_survivor_of_a_cluster_with_accounts_is_backed_up_as_default_and_recovered_by_its_settings()
    {
        await Does("account", "create", "root", "--role", "admin", "--generate-password");
        foreach (var node in _nodes) await node.Stop();
        var survivor = _nodes[0];
        survivor.Start(settings: "kv-store.accounts.default = on");
        await Waiting.Until(async () => (await Kv("secret", "ring")).ExitCode == 0, "the survivor admits default");
        await Does("backup", File("rescue"), "--accept-risk");
        await survivor.Stop();

        string[] lost = [$"{NodeGroup.IdOf(2)}", $"{NodeGroup.IdOf(3)}"];
        var recovered = await Programs.Kv(
            $"lost {lost[0][..8]} {lost[1][..8]}\n",
            ["recover", "--config", Path.Combine(survivor.Folder, "node.conf"), "--lost", .. lost]);
        recovered.EnsureSuccess("kv recover");
        survivor.Start();
        await Waiting.Until(async () => await Redis(survivor, "HGET", "cart", "milk") == "2", "the survivor serves alone");
    }

    private static string Member(int number) => $"\"{NodeGroup.IdOf(number)}@127.0.0.1:{NodePorts.Of(Offset, number).Remoting}\"";

    private RealNode Node(int number) => new(File($"{number}"), NodePorts.Of(Offset, number), $$"""
        kv-store.tls { certificate = "../n.pem", key = "../n.key", ca = "../ca.pem" }
        kv-store.listeners { resp { host = "0.0.0.0", password = "secret" }, http { host = "0.0.0.0", password = "secret" } }
        kv-store.node.id = "{{NodeGroup.IdOf(number)}}"
        kv-store.cluster { members = [{{Member(1)}}, {{Member(2)}}, {{Member(3)}}], partitions = 64 }
        """);

    private Task<string> Redis(params string[] command) => Redis(_nodes[1], command);

    private async Task<string> Redis(RealNode node, params string[] command) =>
        (await Programs.RedisCli(
            node.Ports.Resp, ["--tls", "--cacert", File("ca.pem"), "-a", "secret", "--no-auth-warning", .. command])).Output;

    private async Task<string> Does(params string[] arguments)
    {
        var ended = await Kv("secret", arguments);
        Assert.True(ended.ExitCode == 0, $"{ended}");
        return ended.Output;
    }

    /// <summary>The import uses a node certificate. The other commands have only the password of the HTTP port.</summary>
    private Task<Ended> Kv(string password, params string[] arguments) => Programs.Run("env",
    [
        $"KV_CA={File("ca.pem")}", $"KV_P12={(arguments[0] == "import" ? File("n.p12") : "")}", $"KV_PASSWORD={password}",
        $"XDG_STATE_HOME={_folder}",
        "dotnet", Programs.Cli, .. arguments, "--node", $"https://127.0.0.1:{_nodes[0].Ports.Http}",
    ]);

    private string File(string name) => Path.Combine(_folder, name);
}
