using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace KvStore.Hosting.Tests;

/// <summary>Tests the ports of embedded nodes, with the tools of an operator.</summary>
[Collection(nameof(SharedHosts))]
public sealed class OperationsSpec(SharedHosts shared)
{
    private readonly HostGroup _group = shared.Group;

    [Fact]
    public async Task The_HTTP_port_serves_the_status_the_metrics_and_the_web_UI()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{_group[1].Options!.HttpPort}") };
        using var status = JsonDocument.Parse(await http.GetStringAsync("v1/status"));
        Assert.Equal($"{(await _group[1].Node()).Settings.Id}", status.RootElement.GetProperty("node_id").GetString());
        // A counter is exported only once it has counted, and the port may have opened after the last message.
        await _group[1].Client.Bucket<string>().SetAsync("replicated", "yes");
        Assert.Contains("kv_links_messages", await http.GetStringAsync("metrics"), StringComparison.Ordinal);
        Assert.Contains("<title>", await http.GetStringAsync("page/"), StringComparison.Ordinal);
        Assert.NotEmpty(await http.GetStringAsync("page/main.js"));
    }

    [Fact]
    public async Task The_Redis_port_serves_the_same_keys()
    {
        await _group[1].Client.Bucket<string>().SetAsync("color", "green");
        using var redis = new TcpClient();
        await redis.ConnectAsync(IPAddress.Loopback, _group[0].Options!.RedisPort!.Value);
        await redis.GetStream().WriteAsync("GET color\r\n"u8.ToArray());
        using var replies = new StreamReader(redis.GetStream());
        Assert.Equal(("$5", "green"), (await replies.ReadLineAsync(), await replies.ReadLineAsync()));
    }

    [Fact]
    public async Task The_console_does_not_put_a_value_over_a_collection()
    {
        var hash = _group[1].Client.Hash("profile");
        Assert.True((await hash.SetAsync("name", "Ada")).IsDone);

        var (exitCode, _, errors) = await KvCommand.Run(
            _group, ["console", $"127.0.0.1:{_group[1].Options!.ConsolePort}"], "kv put -k profile -v x");

        Assert.Equal(1, exitCode);
        Assert.Contains("holds a hash", errors, StringComparison.Ordinal);
        Assert.True((await hash.ContainsAsync("name")).Value);
    }

    [Fact]
    public async Task The_console_shows_the_cluster_and_gets_puts_and_deletes_keys()
    {
        await _group[1].Client.EnsureBucketAsync("stock", Core.Buckets.BucketPolicy.Strong);
        const string typed = """
            kv put -k "two words" -v "a value"
            kv get -k "two words"
            kv delete -k "two words"
            kv get -k "two words"
            kv put -k nails -v 7 -b stock
            kv get -k nails -b stock
            kv get -k nails -b missing
            kv put -k nails -v 7 -b "not a name"
            kv ring
            cluster show
            """;
        var (exitCode, output, errors) = await KvCommand.Run(
            _group, ["console", $"127.0.0.1:{_group[1].Options!.ConsolePort}"], typed);
        Assert.StartsWith("OK\na value\nOK\nOK\n7\n", output, StringComparison.Ordinal);
        Assert.All(_group.Seeds, address => Assert.Contains(address, output, StringComparison.Ordinal));
        Assert.Contains("Count: 3 nodes", output, StringComparison.Ordinal);
        Assert.Equal(1, exitCode);
        Assert.All(
            ["The key has no value.", "'missing'", "bucket name"],
            problem => Assert.True(errors.Contains(problem, StringComparison.Ordinal), errors));
        Assert.Equal("7", await _group[0].Client.Bucket<string>("stock").GetAsync("nails"));
    }

    [Fact]
    public async Task A_backup_through_one_HTTP_port_copies_every_node()
    {
        await _group[0].Client.Bucket<string>().SetAsync("saved", "yes");
        var observer = await _group[0].Node();
        await HangGuard.Until(
            () => Task.FromResult(observer.Ring.Members.All(member => observer.DescriptionOf(member.Id) is { Http.Length: > 0 })),
            "every node has announced its HTTP port");
        var folder = Path.Combine(_group.Folder, "backup");
        using var report = JsonDocument.Parse(
            await KvCommand.Succeeds(_group, "backup", folder, "--json", "--node", $"127.0.0.1:{_group[0].Options!.HttpPort}"));
        var nodes = report.RootElement.GetProperty("backup").GetProperty("nodes").EnumerateArray();
        Assert.Equal(3, nodes.Count(node => node.GetProperty("copied").GetBoolean()));
        await KvCommand.Succeeds(_group, "verify", folder);
    }
}
