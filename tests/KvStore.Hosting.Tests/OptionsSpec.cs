using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using KvStore.Client;
using KvStore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting.Tests;

/// <summary>Tests single hosts with unusual and invalid options.</summary>
public sealed class OptionsSpec
{
    private static readonly Dictionary<string, Action<KvStoreOptions, int>> InvalidNodes = new()
    {
        ["InitialNodes must be at least 1"] = (options, _) => options.InitialNodes = 0,
        ["KvStoreOptions.MemoryBytes: 1000 is out of range"] = (options, _) => options.MemoryBytes = 1000,
        ["KvStoreOptions.DataDirectory: "] = (options, _) => options.DataDirectory = "",
        ["KvStoreOptions.HttpPort: 70000"] = (options, _) => options.HttpPort = 70_000,
        ["The HTTP port cannot listen"] = (options, taken) => options.HttpPort = taken,
        ["The Redis port cannot listen"] = (options, taken) => options.RedisPort = taken,
        ["is not loopback"] = (options, taken) =>
        {
            options.HttpPort = taken;
            options.ListenAddress = "0.0.0.0";
        },
        ["is not an IP address"] = (options, taken) =>
        {
            options.HttpPort = taken;
            options.ListenAddress = "no address";
        },
        ["KvStoreOptions.Tls.Key: is not set"] =
            (options, _) => options.Tls = new() { Certificate = $"{options.DataDirectory}.pem" },
        ["set another port in KvStoreOptions.RedisPort."] = (options, taken) => options.RedisPort = taken,
        ["you can set KvStoreOptions.Insecure = true"] =
            (options, taken) =>
            {
                options.HttpPort = taken;
                options.ListenAddress = "0.0.0.0";
            },
        ["KvStoreOptions.ConsolePort: 70000"] = (options, _) => options.ConsolePort = 70_000,
    };

    private static readonly Dictionary<string, Action<AkkaConfigurationBuilder>> InvalidPlugins = new()
    {
        ["slices must be a power of two"] = akka => akka.WithKvStorePersistence(new() { Slices = 3 }),
        ["journal.kvstore.bucket"] = akka => akka.WithKvStorePersistence(new() { Bucket = "not a name" }),
        ["at least one contact point"] = akka => akka.WithKvStorePersistence(new() { Cluster = new() }),
        ["would move the journal"] =
            akka => akka.WithKvStorePersistence().WithKvStorePersistence(new() { Bucket = "audit", IsDefault = false }),
        ["cannot both be the default"] =
            akka => akka.WithKvStorePersistence(new() { PluginIdentifier = "audit" }).WithKvStorePersistence(),
        ["PluginIdentifier 'a.b'"] = akka => akka.WithKvStorePersistence(new() { PluginIdentifier = "a.b" }),
        ["PluginIdentifier 'kv'"] = akka => akka.WithKvStorePersistence(new() { PluginIdentifier = "kv" }),
        ["HeartbeatInterval"] = akka => akka.WithKvStoreLease(new() { HeartbeatInterval = TimeSpan.FromMinutes(1) }),
        ["KvStoreLeaseOptions.Bucket"] = akka => akka.WithKvStoreLease(new() { Bucket = "not a name" }),
        ["WithKvStorePersistence"] = akka => Counter.AddRegion(akka),
    };

    public static TheoryData<string> NodeErrors => [.. InvalidNodes.Keys];

    public static TheoryData<string> PluginErrors => [.. InvalidPlugins.Keys];

    [Fact]
    public async Task The_defaults_of_the_node_take_precedence_over_those_of_Akka_Remote()
    {
        await using var services = new ServiceCollection()
            .AddAkka("shop", akka => akka.WithRemoting("127.0.0.1", 0).WithClustering().WithKvStore())
            .BuildServiceProvider();
        var config = services.GetRequiredService<AkkaConfigurationBuilder>().Configuration.Value;
        Assert.Equal(TimeSpan.FromSeconds(1), config.GetTimeSpan("akka.remote.retry-gate-closed-for"));
    }

    [Theory]
    [MemberData(nameof(NodeErrors))]
    public async Task An_invalid_option_of_the_node_fails_the_start_before_data_is_created(string error)
    {
        using var taken = FreePorts.Take();
        await using var group = new HostGroup(1);
        InvalidNodes[error](group[0].Options!, taken.Port());
        await FailsToStart(group[0], error);
        Assert.Empty(Directory.GetFileSystemEntries(group.Folder));
    }

    [Theory]
    [MemberData(nameof(PluginErrors))]
    public async Task An_invalid_option_of_a_plugin_fails_the_start(string error)
    {
        await using var group = new HostGroup(1) { Application = (akka, _) => InvalidPlugins[error](akka) };
        group[0].Options = null;
        await FailsToStart(group[0], error);
    }

    [Fact]
    public async Task A_data_directory_that_is_in_use_fails_the_start_and_names_the_option()
    {
        await using var first = new HostGroup(1);
        await using var second = new HostGroup(1);
        await first.Start();
        second[0].Options!.DataDirectory = first[0].Options!.DataDirectory;
        var problem = await Assert.ThrowsAsync<StoreLockedException>(second[0].Start);
        Assert.Contains("is locked by another process", problem.Message, StringComparison.Ordinal);
        Assert.EndsWith("Give each instance its own KvStoreOptions.DataDirectory.", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_remoting_port_that_is_in_use_fails_the_start_and_names_the_option()
    {
        using var taken = FreePorts.Take();
        await using var group = new HostGroup(0);
        await FailsToStart(group.Add(taken.Port()), "set another port in RemoteOptions.Port (WithRemoting).");
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1L << 30)]
    public async Task An_invalid_value_from_HOCON_is_reported_with_its_path(long? overridden)
    {
        await using var group = new HostGroup(1);
        group[0].Options!.MemoryBytes = overridden;
        group.Application = (akka, _) => akka.AddHocon("kv-store.limits.memory-bytes = 1000", HoconAddMode.Prepend);
        await FailsToStart(group[0], "kv-store.limits.memory-bytes: 1000 is out of range");
    }

    [Fact]
    public void A_client_without_contact_points_or_an_actor_system_says_what_is_missing()
    {
        using var services = new ServiceCollection().AddKvStoreClient().Services.BuildServiceProvider();
        var problem = Assert.Throws<InvalidOperationException>(services.GetRequiredService<IKvClient>);
        Assert.Contains("Pass the HOST:PORT of a node", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_console_requires_a_Redis_password_that_only_HOCON_sets()
    {
        await using var group = new HostGroup(1)
        {
            Application = (akka, _) => akka.AddHocon("kv-store.listeners.resp.password = secret", HoconAddMode.Prepend),
        };
        var options = group[0].Options!;
        options.InMemory = true;
        options.ConsolePort = FreePorts.Next();
        await group.Start();

        string[] status = ["console", $"127.0.0.1:{options.ConsolePort}", "kv", "status"];
        Assert.Equal(0, (await KvCommand.Run(group, status, variable: ("KV_CONSOLE_PASSWORD", "secret"))).ExitCode);
        Assert.Contains("password", (await KvCommand.Run(group, status)).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_in_memory_writes_no_file_and_its_ports_require_the_password_and_close_with_the_host()
    {
        const string password = "a \"quoted\" ${pass}\\word";
        await using var group = new HostGroup(1);
        var options = group[0].Options!;
        options.InMemory = true;
        options.Password = password;
        options.HttpPort = FreePorts.Next();
        options.ConsolePort = FreePorts.Next();
        await group.Start();
        Assert.Empty(Directory.GetFileSystemEntries(group.Folder));

        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{options.HttpPort}") };
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("v1/status")).StatusCode);
        http.DefaultRequestHeaders.Authorization =
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"default:{password}")));
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("v1/status")).StatusCode);
        string[] status = ["console", $"127.0.0.1:{options.ConsolePort}", "kv", "status"];
        Assert.Contains("password", (await KvCommand.Run(group, status)).Errors, StringComparison.Ordinal);
        Assert.Equal(0, (await KvCommand.Run(group, status, variable: ("KV_CONSOLE_PASSWORD", password))).ExitCode);

        await group.Stop();
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync("v1/status"));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task With_the_files_of_kv_cert_the_HTTP_port_uses_TLS()
    {
        await using var group = new HostGroup(1);
        await KvCommand.Succeeds(group, "cert", "ca");
        await KvCommand.Succeeds(group, "cert", "node", "--name", "one", "--host", "127.0.0.1");
        var options = group[0].Options!;
        var files = Path.Combine(group.Folder, "tls");
        options.HttpPort = FreePorts.Next();
        options.Tls = new() { Certificate = $"{files}/one.pem", Key = $"{files}/one.key", Authority = $"{files}/ca.pem" };
        await group.Start();
        string[] status = ["status", "--node", $"https://127.0.0.1:{options.HttpPort}"];
        Assert.NotEqual(0, (await KvCommand.Run(group, status)).ExitCode);
        Assert.Equal(0, (await KvCommand.Run(group, status, variable: ("KV_CA", options.Tls.Authority))).ExitCode);
    }

    [Fact]
    public async Task A_node_that_stops_by_itself_is_unhealthy_and_leaves_the_application_running()
    {
        await using var group = new HostGroup(1);
        group[0].Options!.InMemory = true;
        await group.Start();
        var node = await group[0].Node();
        group[0].System.Stop(node.Supervisor);
        await group[0].UntilHealth("kvstore-node", HealthStatus.Unhealthy);
        Assert.Equal(await node.Stopped, (await group[0].Health("kvstore-node")).Description);
        Assert.False(group[0].System.WhenTerminated.IsCompleted);
    }

    private static async Task FailsToStart(TestHost host, string error)
    {
        var problem = await Assert.ThrowsAnyAsync<Exception>(host.Start);
        Assert.True(problem.Message.Contains(error, StringComparison.Ordinal), $"{problem}");
    }
}
