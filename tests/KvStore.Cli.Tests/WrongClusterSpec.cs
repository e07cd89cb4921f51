using System.Net;
using System.Net.Sockets;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts.Maintenance;
using KvStore.Http.Contracts.Nodes;
using KvStore.TestSupport.Redis;
using KvStore.Transport.Processes;

namespace KvStore.Cli;

/// <summary>Runs kv for a directory whose ports belong to a node of another cluster.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class WrongClusterSpec(AccountsFixture other) : IClassFixture<AccountsFixture>, IDisposable
{
    private const string Stranger = "does not belong to the cluster in";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-").FullName;

    private string Own => Path.Combine(_folder, "own");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Up_on_a_taken_port_fails_before_it_writes_anything()
    {
        // An ephemeral port may be too high for an offset.
        var port = Enumerable.Range(31_000, 1_000).First(LocalPorts.IsFree);
        using var taken = new TcpListener(IPAddress.Loopback, port);
        taken.Start();

        var (code, _, errors) = await Kv($"up --detach --nodes 1 --port-offset {port - 8080}");

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains($"{port} of 127.0.0.1; nothing was started", errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Own));
    }

    [Theory]
    [InlineData(ExitCode.NothingThere, "bucket empty default --yes")]
    [InlineData(ExitCode.NothingThere, "put fruit pear")]
    [InlineData(ExitCode.NothingThere, "get fruit")]
    [InlineData(ExitCode.NothingThere, "delete fruit")]
    [InlineData(ExitCode.NothingThere, "export")]
    [InlineData(ExitCode.NothingThere, "join")]
    [InlineData(ExitCode.NothingThere, "account list")]
    [InlineData(ExitCode.Failed, "status")]
    public async Task A_command_refuses_the_cluster_that_has_taken_over_its_ports(int exitCode, string line)
    {
        using var redis = new RawRedis(other.RedisPort);
        redis.Ask("AUTH", AccountsFixture.PortPassword);
        redis.Ask("SET", "fruit", "apple");
        SaveLayout(Own, id: new string('a', 32));

        var (code, _, errors) = await Kv(line);

        Assert.Equal(exitCode, code);
        Assert.Contains(Stranger, errors, StringComparison.Ordinal);
        Assert.Equal("$5\r\napple\r\n", redis.Ask("GET", "fruit"));
    }

    [Fact]
    public async Task The_console_of_another_cluster_is_refused()
    {
        var directory = ClusterDirectory.At(Own);
        var layout = ClusterLayout.New(1, portOffset: 0, hasTls: false);
        var shift = layout.Nodes[0].ConsolePort - layout.Nodes[0].HttpPort;
        // A running process spares the check over HTTP, whose port this test does not own.
        var process = ProcessIdentity.Of(Environment.ProcessId)!.Value;
        var node = layout.Nodes[0] with { Pid = process.Pid, ProcessStarted = process.Started };
        directory.Save(layout.With(node with { HttpPort = other.ConsolePort - shift }));

        var (code, _, errors) = await Kv("console cluster show");

        Assert.Equal(ExitCode.NothingThere, code);
        Assert.Contains(Stranger, errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_refuses_a_request_for_another_cluster_before_the_login()
    {
        var keys = ClientCredentials.None with { Addressee = new Addressee { Cluster = new string('a', 32) } };
        using var endpoint = new NodeHttpClient($"127.0.0.1:{other.HttpPort}", keys, isVerified: true);

        var refusal = await Assert.ThrowsAsync<CliException>(
            () => endpoint.Send<CompactionResponse>(HttpMethod.Post, "/v1/compaction", CancellationToken.None));

        Assert.Equal(ExitCode.NothingThere, refusal.ExitCode);
        Assert.StartsWith("a node of another cluster answers", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a", "own", true)]
    [InlineData("a", "link", true)]
    [InlineData("a", "before-a-move", true)]
    [InlineData("a", "copy", false)]
    [InlineData("b", "own", false)]
    public void A_status_must_show_the_id_and_the_directory_of_the_node(string id, string runsFrom, bool matches)
    {
        SaveLayout(Own, "a");
        SaveLayout(Path.Combine(_folder, "copy"), "a");
        if (!OperatingSystem.IsWindows()) Directory.CreateSymbolicLink(Path.Combine(_folder, "link"), "own");
        var directory = Path.Combine(_folder, runsFrom, "1", "data");
        var addressee = new Addressee { Node = "a", Directory = ClusterDirectory.At(Own) };

        Assert.Equal(matches, addressee.Matches(new StatusOrigin(id, Directory: directory)));
    }

    [Fact]
    public void A_copy_of_a_directory_does_not_own_the_processes_of_the_original()
    {
        var original = ClusterDirectory.At(Own);
        var copy = ClusterDirectory.At(Path.Combine(_folder, "copy"));
        var layout = ClusterLayout.New(1, portOffset: 0, hasTls: false);
        var process = ProcessIdentity.Of(Environment.ProcessId)!.Value;
        var node = layout.Nodes[0] with { Pid = process.Pid, ProcessStarted = process.Started };
        layout = layout.With(node with { StopFile = original.StopFile(node) });
        original.Save(layout);
        copy.Save(layout);

        Assert.True(NodeProcess.IsRunning(original.Load()!.Nodes[0]));
        Assert.False(NodeProcess.IsRunning(copy.Load()!.Nodes[0]));
    }

    private void SaveLayout(string path, string id)
    {
        var layout = ClusterLayout.New(1, portOffset: 0, hasTls: false);
        var node = layout.Nodes[0] with { Id = id, HttpPort = other.HttpPort, RemotingPort = other.RemotingPort };
        ClusterDirectory.At(path).Save(layout.With(node));
    }

    private async Task<(int Code, string Output, string Errors)> Kv(string line)
    {
        Environment.SetEnvironmentVariable("KV_PASSWORD", AccountsFixture.PortPassword);
        Environment.SetEnvironmentVariable("KV_CONSOLE_PASSWORD", AccountsFixture.PortPassword);
        try
        {
            return await JsonOutputSpec.Kv([.. line.Split(' '), "--data", Own]);
        }
        finally
        {
            Environment.SetEnvironmentVariable("KV_PASSWORD", null);
            Environment.SetEnvironmentVariable("KV_CONSOLE_PASSWORD", null);
        }
    }
}
