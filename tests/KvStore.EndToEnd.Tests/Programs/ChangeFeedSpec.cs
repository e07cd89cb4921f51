using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>The change feed through kv changes and curl, as docs/clients/change-feed.md shows it.</summary>
[Trait("Part", "programs")]
public sealed class ChangeFeedSpec(ThreeNodes nodes) : SharedClusterSpec(nodes), IAsyncLifetime
{
    async Task IAsyncLifetime.InitializeAsync() =>
        (await Cluster.Kv("bucket", "create", "stock", "--changes", "7d")).EnsureSuccess("kv bucket create");

    async Task IAsyncLifetime.DisposeAsync() =>
        (await Cluster.Kv("bucket", "drop", "stock", "--yes")).EnsureSuccess("kv bucket drop");

    [Fact]
    public async Task A_named_reader_gets_all_keys_and_then_only_their_changes()
    {
        using var client = await RespClient.Connect(Cluster.RespPort(1));
        await client.AskAll([["KV.USE", "stock"], ["SET", "apples", "5", "PXAT", "4102444800000"]]);
        string[] read = ["changes", "stock", "--name", "warehouse", "--until-current"];

        Assert.Equal(
            """
            {"event":"reset"}
            {"event":"value","key":"apples","type":"string","value":"5","expires":"2100-01-01T00:00:00.000Z"}
            {"event":"snapshot-done"}
            """,
            (await Cluster.Kv(read)).EnsureSuccess("kv changes"));
        await client.AskAll([["DEL", "apples"], ["HSET", "pears", "green", "2"]]);
        Assert.Equal(
            """
            {"event":"deleted","key":"apples"}
            {"event":"value","key":"pears","type":"hash","items":[{"field":"green","value":"2"}]}
            """,
            (await Cluster.Kv(read)).EnsureSuccess("kv changes"));
        Assert.Equal("", (await Cluster.Kv(read)).EnsureSuccess("kv changes"));
    }

    [Fact]
    public async Task A_request_waits_for_a_change_at_any_node_and_a_commit_is_conditional()
    {
        var start = (await Curl(1, "?from=now")).GetProperty("position").GetString();
        var waiting = Curl(2, $"?position={start}&wait=30s");
        (await Cluster.Kv("put", "plums", "9", "--bucket", "stock")).EnsureSuccess("kv put");

        var page = await waiting;
        var next = page.GetProperty("position").GetString();

        Assert.Equal("9", Assert.Single(page.GetProperty("events").EnumerateArray()).GetProperty("value").GetString());
        Assert.Equal("done", await OutcomeOf(Curl(3, "/readers/index", "-X", "PUT", "-d", $"position={start}")));
        Assert.Equal("refused", await OutcomeOf(Curl(1, "/readers/index", "-X", "PUT", "-d", $"position={next}")));
        Assert.Equal("done", await OutcomeOf(Curl(1, $"/readers/index?previous={start}&position={next}", "-X", "PUT")));
        Assert.Equal(next, (await Curl(2, "/readers/index")).GetProperty("position").GetString());
        Assert.Equal("refused", await OutcomeOf(Curl(1, "", "-d", $"position={next![1..]}")));
    }

    private static async Task<string?> OutcomeOf(Task<JsonElement> response) =>
        (await response).GetProperty("outcome").GetString();

    private async Task<JsonElement> Curl(int node, string rest, params string[] arguments)
    {
        var url = $"http://127.0.0.1:{Cluster.HttpPort(node)}/v1/buckets/stock/changes{rest}";
        return JsonSerializer.Deserialize<JsonElement>((await Programs.Run("curl", ["-s", .. arguments, url])).Output);
    }
}
