using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>
/// Compares the nodes' counters of requests, messages and allocations with the requests sent. Timers add to them as time
/// passes, so the upper limits are in the simulator's <c>RequestCostSpec</c>.
/// </summary>
[Trait("Part", "programs")]
public sealed class RequestAccountingSpec
{
    private static readonly int Requests = TestLength.Of(500, 5_000);

    private const int Keys = 50;

    /// <summary>Minimizes the background traffic between nodes.</summary>
    private const string Quiet = """
        kv-store.timeouts { gossip-interval = 1m, hedge = 1s, slow-node = 1m }
        kv-store.anti-entropy { interval = 7d, reap-interval = 7d }
        """;

    [Fact]
    public async Task The_counters_and_the_stage_metrics_include_every_request()
    {
        await using var group = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(RequestAccountingSpec)), $"{Quiet}\nkv-store.process.measure-stages = on");
        using var connection = await RespClient.Connect(group[1].Ports.Resp);
        // The first write to a partition also elects its leader.
        for (var i = 0; i < Keys; i++) Assert.Equal("OK", (await connection.Ask("SET", $"k{i}", "v")).Text);
        var before = await Figures.Of(group);
        var stagesBefore = await StageCosts.Of(group);
        for (var i = 0; i < Requests; i++) Assert.Equal("OK", (await connection.Ask("SET", $"k{i % Keys}", "v")).Text);
        var after = await Figures.Of(group);
        var cost = (await StageCosts.Of(group)).PerRequest(stagesBefore, Requests);

        Assert.Equal(Requests, after.Children - before.Children);
        // A request and a reply for each of the two other replicas.
        Assert.InRange(after.Items - before.Items, 4 * Requests, long.MaxValue);
        Assert.All(
            ["coordinator", "quorum", "replica", "link", "storage"],
            stage => Assert.True(cost.Messages(stage) >= 1 && cost.Bytes(stage) > 0));
    }

    [Fact]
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
        var result = JsonElement.Parse(ended.Output).GetProperty("results")[0];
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
