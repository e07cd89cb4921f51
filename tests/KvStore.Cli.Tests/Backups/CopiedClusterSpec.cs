using System.Net;
using System.Text.Json;
using KvStore.Backups.Full;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Backups;

/// <summary>A follower does not take a copy of its cluster, which has the same ids, for the cluster itself.</summary>
public sealed class CopiedClusterSpec : IDisposable
{
    private static readonly NodeId Node = new(1, 1);

    private readonly string _root = Directory.CreateTempSubdirectory("kv-test-").FullName;
    private readonly string _place = $"127.0.0.1:{FreePorts.Next()}";
    private readonly HttpListener _server = new();
    private volatile string _directory;

    public CopiedClusterSpec()
    {
        _directory = Directory.CreateDirectory($"{_root}/original").FullName;
        _server.Prefixes.Add($"http://{_place}/");
        _server.Start();
        _ = Serve();
    }

    public void Dispose()
    {
        _server.Close();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task A_copy_at_the_address_of_a_node_is_not_used_until_the_original_returns()
    {
        using var endpoints = await Open();
        var original = _directory;

        _directory = Directory.CreateDirectory($"{_root}/copy").FullName;
        await endpoints.Find(CancellationToken.None);
        Assert.Contains("a copy", Assert.Throws<NodeUnavailableException>(() => endpoints[Node]).Message);

        _directory = original;
        await endpoints.Find(CancellationToken.None);
        Assert.Equal(_place, endpoints[Node].Place);
    }

    [Fact]
    public async Task A_node_whose_directory_was_moved_is_still_followed()
    {
        using var endpoints = await Open();

        Directory.Move(_directory, $"{_root}/moved");
        _directory = $"{_root}/moved";
        await endpoints.Find(CancellationToken.None);

        Assert.Equal(_place, endpoints[Node].Place);
    }

    private async Task<MemberEndpoints> Open()
    {
        var access = ClusterAccess.Named(_place, isTls: false, ClusterDirectory.At(_root));
        var endpoints = await MemberEndpoints.Open(access, CancellationToken.None);
        endpoints.RetriesFailedNodes = true;
        await endpoints.Find(CancellationToken.None);
        return endpoints;
    }

    private async Task Serve()
    {
        while (_server.IsListening)
        {
            var response = (await _server.GetContextAsync()).Response;
            var status = PartialResponse.Complete(typeof(NodeStatus), new
            {
                node_id = $"{Node}",
                cluster = $"{new ClusterId(7, 7)}",
                ring_epoch = $"{RingEpoch.None.Next()}",
                members = new[] { new { node_id = $"{Node}", reachable = true } },
                level = ClusterVersion.V6,
                directory = _directory,
            });
            response.ContentType = "application/json";
            response.Close(JsonSerializer.SerializeToUtf8Bytes(status), willBlock: false);
        }
    }
}
