using System.Diagnostics;
using System.Net;
using System.Text.Json;
using KvStore.Cli.LocalCluster;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli;

/// <summary>Nodes of a directory and of its copy would form one cluster, so kv uses neither while the other has a node.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class TwinDirectorySpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-").FullName;
    private readonly List<HttpListener> _servers = [];
    private readonly ClusterDirectory _original;
    private readonly ClusterDirectory _copy;
    private readonly ClusterLayout _layout;

    public TwinDirectorySpec()
    {
        _original = ClusterDirectory.At(Path.Combine(_folder, "original"));
        _copy = ClusterDirectory.At(Path.Combine(_folder, "copy"));
        var layout = ClusterLayout.New(2, portOffset: 0, hasTls: false);
        _layout = layout with { Nodes = [.. layout.Nodes.Select(OnFreePorts)] };
        _original.Save(_layout);
        _copy.Save(_layout);
    }

    public void Dispose()
    {
        _servers.ForEach(server => server.Close());
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("bucket empty default --yes")]
    [InlineData("play start 2")]
    [InlineData("play join 2")]
    [InlineData("up --detach")]
    public async Task A_command_is_refused_although_a_node_of_its_own_directory_answers(string line)
    {
        Serve(_layout.Nodes[0], _original);
        Serve(_layout.Nodes[1], _copy);

        await AssertRefused(line);
    }

    [Fact]
    public async Task A_twin_that_does_not_answer_is_found_among_the_processes_on_Linux()
    {
        if (!OperatingSystem.IsLinux()) return;
        var start = new ProcessStartInfo("sh", ["-c", "echo; read line", "--config", _original.ConfigFile(_layout.Nodes[0])])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        try
        {
            await process.StandardOutput.ReadLineAsync();
            await AssertRefused("bucket empty default --yes");
        }
        finally
        {
            process.Kill();
        }
    }

    private static LocalNode OnFreePorts(LocalNode node) =>
        node with { HttpPort = FreePorts.Next(), RespPort = FreePorts.Next(), RemotingPort = FreePorts.Next() };

    private async Task AssertRefused(string line)
    {
        var (code, _, errors) = await JsonOutputSpec.Kv([.. line.Split(' '), "--data", _copy.Path]);

        Assert.Contains($"node 1 runs from {_original.Path}", errors, StringComparison.Ordinal);
        Assert.Equal(ExitCode.NothingThere, code);
    }

    private void Serve(LocalNode node, ClusterDirectory directory)
    {
        var server = new HttpListener();
        server.Prefixes.Add($"http://127.0.0.1:{node.HttpPort}/");
        server.Start();
        _servers.Add(server);
        var data = Path.Combine(directory.NodeFolder(node), "data");
        var status = PartialResponse.Complete(typeof(NodeStatus), new { node_id = node.Id, level = 7, directory = data });
        _ = Answer(server, JsonSerializer.SerializeToUtf8Bytes(status));
    }

    private static async Task Answer(HttpListener server, byte[] status)
    {
        while (server.IsListening) (await server.GetContextAsync()).Response.Close(status, willBlock: false);
    }
}
