using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>Tests nodes that restart after something has changed since their first start.</summary>
[Trait("Part", "faults")]
public sealed class RestartSpec
{
    private static readonly int Offset = TestPorts.OffsetOf(nameof(RestartSpec));

    [Fact]
    public async Task A_node_at_another_address_is_not_ready_until_the_others_have_agreed()
    {
        await using var group = await NodeGroup.Up(nodes: 2, Offset);
        await Task.WhenAll(group[1].Stop(), group[2].Stop());

        group[1].Start(settings: $"akka.remote.dot-netty.tcp.port = {NodePorts.Of(Offset, 3).Remoting}");
        await group[1].UntilHealth("live");
        using var http = new HttpClient();
        using var ready = await http.GetAsync(new Uri($"http://127.0.0.1:{group[1].Ports.Http}/health/ready"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.Contains(
            $"expect it at 127.0.0.1:{group[1].Ports.Remoting}", await ready.Content.ReadAsStringAsync(),
            StringComparison.Ordinal);

        await group.Restart(2);
        await group[1].UntilReady();
        await group.UntilConnected();
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Kv_up_is_incomplete_while_a_running_node_is_unreachable()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, Offset);
        (await cluster.Kv("play", "freeze", "3")).EnsureSuccess("kv play");
        using var http = new HttpClient();
        var status = new Uri($"http://127.0.0.1:{cluster.HttpPort(1)}/v1/status");
        await Waiting.Until(
            async () => (await http.GetStringAsync(status)).Contains("\"reachable\":false", StringComparison.Ordinal),
            "node 3 is unreachable");

        var up = await cluster.Kv("up", "--detach");

        Assert.True(up.ExitCode == 4 && up.Errors.Contains("cannot all reach each other", StringComparison.Ordinal), $"{up}");
    }

    [Fact]
    public async Task Kv_up_keeps_the_node_that_restores_a_majority_although_another_cannot_start()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, Offset);
        var nodes = JsonElement.Parse((await cluster.Kv("up", "--detach", "--json")).Output).GetProperty("nodes");
        await cluster.Kill(2);
        await cluster.Kill(3);
        using var other = new TcpListener(IPEndPoint.Parse(nodes[2].GetProperty("remoting").GetString()!));
        other.Start();

        var up = await cluster.Kv("up", "--detach");

        Assert.True(up.ExitCode == 1 && up.Errors.Contains("The other nodes keep running", StringComparison.Ordinal), $"{up}");
        Assert.Equal("PONG", await cluster.Redis(2, "PING"));
    }

    [Fact]
    public async Task Kv_up_leaves_out_a_node_that_was_told_to_leave_by_HTTP()
    {
        await using var cluster = await RealCluster.Up(nodes: 2, Offset);
        Assert.Equal("OK", await cluster.Redis(2, "SET", "pear", "ripe"));
        var leaving = (await cluster.Api(2).Get("status")).GetProperty("node_id").GetString()!;
        string[][] steps = [["leave", leaving], ["plan"], ["commit", "--wait"]];
        foreach (var step in steps)
        {
            var ended = await Programs.Kv([.. step, "--node", $"127.0.0.1:{cluster.HttpPort(1)}"]);
            Assert.True(ended.ExitCode == 0, ended.Errors);
        }

        await cluster.Down();
        Assert.Equal(0, (await cluster.Kv("up", "--detach")).ExitCode);
        var status = await cluster.Kv("status");
        Assert.True(status.ExitCode == 0, $"{status}");
        Assert.Equal("ripe", await cluster.Redis(1, "GET", "pear"));
    }

    [Fact]
    public async Task Kv_up_leaves_out_a_node_that_does_not_know_of_its_removal()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, Offset);
        var removed = (await cluster.Api(1).Get("status")).GetProperty("node_id").GetString();
        await cluster.Kill(1);
        await cluster.Api(2).Post($"ring/remove?id={removed}");
        await RingChanges.Commit(cluster.Api(2));
        await RingChanges.UntilSettled(cluster.Api(2));
        await cluster.Down();

        var up = await cluster.Kv("up", "--detach");

        Assert.True(up.ExitCode == 0 && up.Errors.Contains("node 1 has left the ring", StringComparison.Ordinal), $"{up}");
        var status = await cluster.Kv("status");
        Assert.True(status.ExitCode == 0, $"{status}");
    }
}
