using System.Globalization;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>Tests three node processes as a new user would: kv up, redis-cli, a kill, kv status, kv down.</summary>
[Trait("Part", "programs")]
public sealed class FirstClusterSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    [Fact]
    public async Task A_value_set_through_one_node_is_read_through_every_other()
    {
        Assert.Equal("OK", await Cluster.Redis(1, "SET", "fruit", "apple"));
        for (var node = 1; node <= 3; node++) Assert.Equal("apple", await Cluster.Redis(node, "GET", "fruit"));
        Assert.Equal("OK", await Cluster.Redis(2, "SET", "fruit", "pear"));
        Assert.Equal("pear", await Cluster.Redis(3, "GET", "fruit"));
        Assert.Equal("1", await Cluster.Redis(3, "DEL", "fruit"));
        Assert.Equal("", await Cluster.Redis(1, "GET", "fruit"));
        Assert.Equal("0", await Cluster.Redis(1, "DEL", "fruit"));
        Assert.Equal("PONG", await Cluster.Redis(1, "PING"));
    }

    [Fact]
    public async Task With_one_node_killed_reads_and_writes_continue_and_it_comes_back()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(FirstClusterSpec)));
        for (var i = 0; i < 20; i++) Assert.Equal("OK", await cluster.Redis(1 + i % 3, "SET", $"k{i}", $"before{i}"));
        await cluster.Kill(3);

        for (var i = 0; i < 20; i++) Assert.Equal($"before{i}", await cluster.Redis(1 + i % 2, "GET", $"k{i}"));
        for (var i = 0; i < 20; i++) Assert.Equal("OK", await cluster.Redis(1 + i % 2, "SET", $"k{i}", $"after{i}"));
        for (var i = 0; i < 20; i++) Assert.Equal($"after{i}", await cluster.Redis(1 + (i + 1) % 2, "GET", $"k{i}"));

        var status = await cluster.Kv("status");
        Assert.Equal(1, status.ExitCode);
        Assert.Equal(["up", "up", "down"], status.Output.Split('\n')[1..].Select(line => line.Split('\t')[1]));

        Assert.Equal(0, (await cluster.Kv("up", "--nodes", "3", "--detach")).ExitCode);
        Assert.Equal(0, (await cluster.Kv("status")).ExitCode);
        for (var i = 0; i < 20; i++) Assert.Equal($"after{i}", await cluster.Redis(3, "GET", $"k{i}"));
    }

    [Fact]
    public async Task Status_reports_the_address_runtime_and_members_of_a_node()
    {
        using var http = new HttpClient();
        var status = await http.GetFromJsonAsync<JsonElement>(new Uri($"http://127.0.0.1:{Cluster.HttpPort(2)}/v1/status"));
        Assert.Equal($"akka.tcp://kv@127.0.0.1:{Cluster.RemotingPort(2)}", status.GetProperty("address").GetString());
        Assert.StartsWith("Akka.NET 1.5.", status.GetProperty("runtime").GetString(), StringComparison.Ordinal);
        Assert.Equal(3, status.GetProperty("members").GetArrayLength());
    }

    [Fact]
    public void The_background_threads_of_a_node_yield_to_its_event_loop()
    {
        const int niceAfterName = 16;
        var loop = Assert.Single(NiceValuesOf("kv-loop"));
        Assert.Equal([loop], NiceValuesOf("kv-reader"));
        Assert.Equal([loop], NiceValuesOf("kv-flush"));
        Assert.True(Assert.Single(NiceValuesOf("kv-background")) > loop);

        HashSet<int> NiceValuesOf(string name) =>
        [
            .. from stat in ThreadStats()
               where stat.Contains($"({name})", StringComparison.Ordinal)
               select int.Parse(FieldAfterName(stat, niceAfterName), CultureInfo.InvariantCulture),
        ];
    }

    [Fact]
    public void All_threads_of_a_node_use_the_batch_scheduling_policy()
    {
        const int policyAfterName = 38, batch = 3;
        var policies = ThreadStats().ConvertAll(stat => FieldAfterName(stat, policyAfterName));
        Assert.InRange(policies.Count, 5, 200);
        Assert.All(policies, policy => Assert.Equal($"{batch}", policy));
    }

    [Fact]
    public async Task A_node_exposes_its_metrics_as_Prometheus_text()
    {
        await Cluster.Redis(1, "SET", "counted", "v");
        var text = await Metrics(1) + await Metrics(2) + await Metrics(3);
        Assert.Contains(
            "kv_resp_command_duration_seconds_count{otel_scope_name=\"KvStore.Doors\",command=\"SET\"}", text,
            StringComparison.Ordinal);
        Assert.Contains("kind=\"put\",outcome=\"done\"", text, StringComparison.Ordinal);
        Assert.Matches("kv_members_unreachable.*} 0", text);
    }

    private Task<string> Metrics(int node) => NodeMetrics.Current(Cluster.HttpPort(node));

    [Fact]
    public async Task An_invalid_request_gets_a_clear_error_and_changes_nothing()
    {
        var long2K = new string('k', 2049);
        Assert.StartsWith("ERR unknown command 'NOSUCH'", await Cluster.Redis(1, "NOSUCH", "x"), StringComparison.Ordinal);
        Assert.Equal("ERR wrong number of arguments for 'get' command", await Cluster.Redis(1, "GET"));
        Assert.StartsWith("ERR A key has 1 to 2048 bytes", await Cluster.Redis(1, "SET", long2K, "v"), StringComparison.Ordinal);
        Assert.StartsWith("ERR A key has 1 to 2048 bytes", await Cluster.Redis(1, "GET", ""), StringComparison.Ordinal);

        var largest = new string('v', 4 * 1024 * 1024);
        Assert.Equal("OK", await SetFromInput("big", largest));
        Assert.Equal(largest, await Cluster.Redis(2, "GET", "big"));
        Assert.StartsWith("ERR the value has 4194305 bytes", await SetFromInput("big", largest + "v"), StringComparison.Ordinal);
        Assert.Equal(largest, await Cluster.Redis(3, "GET", "big"));
    }

    [Theory]
    [InlineData("*1\r\n$99999999999\r\n")]
    [InlineData("*99999999\r\n")]
    [InlineData("*1\r\n+PING\r\n")]
    public async Task Bytes_that_are_no_RESP_are_answered_once_and_the_connection_is_closed(string bytes)
    {
        using var client = new TcpClient("127.0.0.1", Cluster.RespPort(1));
        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(bytes));
        using var reader = new StreamReader(client.GetStream());
        Assert.StartsWith("-ERR Protocol error", await reader.ReadToEndAsync(), StringComparison.Ordinal);
        Assert.Equal("PONG", await Cluster.Redis(1, "PING"));
    }

    [Fact]
    public async Task Kv_up_on_a_running_cluster_prints_its_addresses_and_changes_nothing()
    {
        var pids = Pids();
        var again = await Cluster.Kv("up", "--detach", "--json");
        Assert.Equal(0, again.ExitCode);
        Assert.Contains("is already running; nothing was started", again.Errors, StringComparison.Ordinal);
        Assert.Equal(
            pids.Select((pid, index) => (pid, (string?)$"127.0.0.1:{Cluster.RespPort(index + 1)}")),
            JsonElement.Parse(again.Output).GetProperty("nodes").EnumerateArray()
                .Select(node => (node.GetProperty("pid").GetInt32(), node.GetProperty("redis").GetString())));
        Assert.Equal(pids, Pids());
    }

    /// <summary>A value too long for a command line.</summary>
    private async Task<string> SetFromInput(string key, string value) =>
        (await Programs.Run("redis-cli", ["-p", $"{Cluster.RespPort(1)}", "-x", "SET", key], value)).Output;

    private int[] Pids() => [.. Enumerable.Range(1, 3).Select(Cluster.Pid)];

    private static string FieldAfterName(string stat, int index) => stat.Split(") ")[^1].Split(' ')[index];

    private static string[] StatOf(string thread)
    {
        try
        {
            return [File.ReadAllText(Path.Combine(thread, "stat"))];
        }
        catch (IOException)
        {
            return []; // the thread ended after it was listed
        }
    }

    private List<string> ThreadStats() => [.. Directory.GetDirectories($"/proc/{Cluster.Pid(1)}/task").SelectMany(StatOf)];
}
