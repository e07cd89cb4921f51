using System.Net;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace KvStore.Cli;

/// <summary>It runs alone, because another test replaces the default proxy.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class SupportedNodesSpec
{
    [Theory]
    [InlineData("""{ "node_id": "a", "version": "0.1.0" }""", "release 0.1.0 at cluster version 1")]
    [InlineData("""{ "node_id": "a", "version": "0.3.0", "level": 4 }""", "release 0.3.0 at cluster version 4")]
    public async Task A_node_below_the_lowest_cluster_version_is_refused(string status, string found)
    {
        var refusal = await Assert.ThrowsAsync<CliException>(() => Reach(status));

        Assert.Equal(ExitCode.Failed, refusal.ExitCode);
        Assert.Contains(found, refusal.Message, StringComparison.Ordinal);
        Assert.Contains("nothing was done. Use the kv of that release", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_of_the_previous_release_is_accepted()
    {
        var status = PartialResponse.Complete(typeof(NodeStatus), new { node_id = "a", version = "0.5.0", level = 6 });

        Assert.Equal("a", await Reach(status.ToJsonString()));
    }

    [Theory]
    [InlineData("""{ "status": "ok" }""")]
    [InlineData("[]")]
    [InlineData("<html></html>")]
    public async Task Another_server_is_not_taken_for_a_node(string body)
    {
        var refusal = await Assert.ThrowsAsync<CliException>(() => Reach(body));

        Assert.Contains("is not a node of KvStore", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>Contacts a server that replies with a status, and returns the node id that kv has read.</summary>
    private static async Task<string?> Reach(string status)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using var server = builder.Build();
        server.Run(context => context.Response.WriteAsync(status));
        await server.StartAsync();
        var place = new Uri(server.Urls.Single()).Authority;
        var cluster = ClusterAccess.Named(place, isTls: false, ClusterDirectory.At(Path.GetTempPath()));

        var (endpoint, answer) = await cluster.AnyNode(CancellationToken.None);
        endpoint.Dispose();
        return answer.NodeId;
    }
}
