using System.Diagnostics;
using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>
/// Compares the nodes' counters of requests, messages and allocations with the requests sent. Unlike times, these depend on the
/// machine's load only through the work of timers.
/// </summary>
public sealed class RequestAccountingSpec
{
    private static readonly int Requests = TestLength.Of(500, 5_000);

    private const int Keys = 50;

    /// <summary>The most that the timers of the three nodes allocate while requests arrive.</summary>
    private const int TimerBytesPerSecond = 250_000;

    /// <summary>Minimizes the background traffic between nodes.</summary>
    private const string Quiet = """
        kv-store.timeouts { gossip-interval = 1m, hedge = 1s, slow-node = 1m }
        kv-store.anti-entropy { interval = 7d, reap-interval = 7d }
        """;

    [Fact]
    public async Task A_write_uses_one_quorum_request_and_two_remote_replicas_and_a_read_one_request_and_one_replica()
    {
        await using var group = await NodeGroup.Up(nodes: 3, TestPorts.OffsetOf(nameof(RequestAccountingSpec)), Quiet);
        using var connection = await RespClient.Connect(group[1].Ports.Resp);
        // The first write to a partition also elects its leader.
        for (var i = 0; i < Keys; i++) Assert.Equal("OK", (await connection.Ask("SET", $"k{i}", "v")).Text);
        var before = await Figures.Of(group);
        for (var i = 0; i < Requests; i++) Assert.Equal("OK", (await connection.Ask("SET", $"k{i % Keys}", "v")).Text);
        var written = await Figures.Of(group);
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < Requests; i++) Assert.Equal("v", (await connection.Ask("GET", $"k{i % Keys}")).Text);
        var read = await Figures.Of(group);

        Assert.Equal((Requests, Requests), (written.Children - before.Children, read.Children - written.Children));
        // A request and a reply for each of the two other replicas, plus forwarding to the key's first primary if another node
        // received it.
        Assert.InRange(written.Items - before.Items, 4 * Requests, 6 * Requests);
        // Allow for messages of the last writes still in flight, and for each node's three-step gossip with both peers once a
        // minute.
        var gossip = 18 * (1 + (int)Stopwatch.GetElapsedTime(began).TotalMinutes);
        Assert.InRange(read.Items - written.Items, 2 * Requests, 2 * Requests + 6 + gossip);
        // With one request at a time nothing is batched. A batch without return traffic is acknowledged in a separate message.
        Assert.InRange(written.Messages - before.Messages, 4 * Requests, 2 * 6 * Requests);
        Assert.InRange(read.Messages - written.Messages, 2 * Requests, 2 * 2 * Requests);
    }

    /// <summary>One request at a time is the most expensive load, because no cost of a batch is shared.</summary>
    [Theory]
    [Trait("Run", "Release")]
    [InlineData("GET", 1, 3, 2, 0, 6_500)]
    [InlineData("SET", 2, 5, 7, 6, 17_000)]
    public async Task A_request_stays_within_its_budget_of_messages_and_allocations(
        string command, int coordinator, int quorum, int replica, int storage, int bytes)
    {
        await using var group = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(RequestAccountingSpec)), $"{Quiet}\nkv-store.process.measure-stages = on");
        using var connection = await RespClient.Connect(group[1].Ports.Resp);
        var value = new string('v', 100);
        for (var i = 0; i < 2 * Keys; i++) Assert.Equal("OK", (await connection.Ask("SET", $"k{i % Keys}", value)).Text);
        var before = await StageCosts.Of(group);
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < Requests; i++)
        {
            var key = $"k{i % Keys}";
            var reply = await (command == "GET" ? connection.Ask("GET", key) : connection.Ask("SET", key, value));
            Assert.Equal(command == "GET" ? value : "OK", reply.Text);
        }
        var cost = (await StageCosts.Of(group)).PerRequest(before, Requests);
        var timerBytes = TimerBytesPerSecond * Stopwatch.GetElapsedTime(began).TotalSeconds / Requests;

        // The upper margin is for timers. The lower one is for the last writes, which the third replica may not have stored yet.
        // A request that the origin handles without forwarding it needs one message of a coordinator.
        Assert.InRange(cost.Messages("coordinator"), 1, coordinator + 0.9);
        Assert.InRange(cost.Messages("quorum"), quorum - 0.1, quorum + 0.9);
        Assert.InRange(cost.Messages("replica"), replica - 0.1, replica + 0.9);
        Assert.InRange(cost.Messages("storage"), storage - 0.1, storage + 0.9);
        Assert.InRange(cost.Bytes("port", "coordinator", "quorum", "replica", "link", "storage"), 1_000, bytes + timerBytes);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task The_benchmark_output_matches_the_counts_of_the_nodes()
    {
        const int keys = 200;
        await using var group = await NodeGroup.Up(nodes: 3, TestPorts.OffsetOf(nameof(RequestAccountingSpec)), Quiet);
        var before = await Figures.Of(group);
        var ended = await Programs.Bench(
            "cluster", "--endpoints", string.Join(',', group.Nodes.Select(node => $"127.0.0.1:{node.Ports.Resp}")), "--mix", "a",
            "--keys", $"{keys}", "--connections", "4", "--seconds", "1", "--warmup", "0", "--json");
        var after = await Figures.Of(group);

        Assert.Equal((0, ""), (ended.ExitCode, ended.Errors));
        var result = JsonDocument.Parse(ended.Output).RootElement.GetProperty("results")[0];
        var operations = result.GetProperty("reads").GetProperty("count").GetInt64()
            + result.GetProperty("writes").GetProperty("count").GetInt64();
        Assert.Empty(result.GetProperty("failures").EnumerateObject());
        Assert.Equal(operations, Total("childrenPerOperation"));
        Assert.Equal(keys + operations, after.Children - before.Children);
        // Messages still in flight at the end of the load or of the run are counted later.
        Assert.InRange(Total("remoteItemsPerOperation"), 2 * operations, after.Items - before.Items);
        Assert.InRange(Total("remoteMessagesPerOperation"), operations / 2, after.Messages - before.Messages);

        long Total(string perOperation) => (long)Math.Round(result.GetProperty(perOperation).GetDouble() * operations);
    }

    private sealed record Figures(long Children, long Messages, long Items)
    {
        public static async Task<Figures> Of(NodeGroup group)
        {
            var all = new Figures(0, 0, 0);
            foreach (var node in group.Nodes)
            {
                using var connection = await RespClient.Connect(node.Ports.Resp);
                var info = (await connection.Ask("INFO", "kvstore")).Text!;
                all = new Figures(all.Children + Figure(info, "requests_started"), all.Messages + Figure(info, "remote_messages"),
                    all.Items + Figure(info, "remote_items"));
            }
            return all;
        }

        private static long Figure(string info, string name) =>
            long.Parse(
                info.Split('\n').Single(line => line.StartsWith($"{name}:", StringComparison.Ordinal)).Split(':')[1].Trim());
    }
}
