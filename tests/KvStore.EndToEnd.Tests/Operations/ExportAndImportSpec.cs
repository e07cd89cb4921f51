using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace KvStore.EndToEnd;

/// <summary>
/// Tests kv export and kv import with three real nodes. There is one test, because starting the cluster dominates the run time.
/// </summary>
[Trait("Part", "operations")]
public sealed class ExportAndImportSpec : IAsyncLifetime
{
    private const string Binary = "\u00FF\0\u00FE", Expiry = "4102444800123";

    private static readonly int Keys = TestLength.Of(600, 100_000);

    /// <summary>A list of several rows and several parts, with equal elements.</summary>
    private static readonly string[] Queue = [.. Enumerable.Range(0, TestLength.Of(10_000, 200_000)).Select(i => $"{i % 97}")];

    private static readonly string[] Objects =
    [
        """{"/wD+":"dg=="},"type":"hash","value_encoding":"base64"}""",
        """["a"],"type":"set","expires_at":"2100-01-01T00:00:00.123Z"}""", """{"a":1.5},"type":"zset"}""",
        """["a"],"type":"list"}""", """[{"field":"a","value":"1","expires_at":"2100-01-01T00:00:00.123Z"}],"type":"hash"}""",
        """[{"id":"1-1","fields":["f","v"]},{"last_id":"2-0","max_deleted_id":"2-0","entries_added":2},"""
            + """{"group":"g","last_id":"1-1","entries_read":1},{"group":"g","consumer":"c","seen_at":5,"active_at":4},"""
            + """{"group":"g","consumer":"c","pending":"1-1","delivered_at":4,"deliveries":1}],"type":"stream"}""",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-export-").FullName;
    private RealCluster _cluster = null!;

    public async Task InitializeAsync() =>
        _cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(ExportAndImportSpec)));

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Export_and_import_copy_every_key_exactly_once_though_kv_and_a_node_are_killed()
    {
        await _cluster.Api(1).Put("buckets/locks?policy=strong");
        using var redis = await RespClient.Connect(_cluster.RespPort(1));
        await StrongKeysTravelByPipes(redis);

        var rows = Enumerable.Range(0, Keys).SelectMany(RowsOf).ToList();
        await ImportIsResumed(redis, rows);
        string[] export = ["export", In("out.jsonl"), "--bucket", "default"];
        await Killed(export, () => Progress(In("out.jsonl.unfinished"))?.GetProperty("Place").GetProperty("Keys").GetInt64() > 0);
        Assert.False(File.Exists(In("out.jsonl")));
        if (TestLength.IsLong)
        {
            await _cluster.Up();
            await Waiting.UntilTreesAreEqual(Enumerable.Range(1, 3).Select(_cluster.Api));
        }
        var resumed = await Kv(0, [.. export, "--resume", "--json"]);
        Assert.Matches("^resuming after [1-9]", resumed.Errors);
        Assert.Equal(Keys + 1, JsonElement.Parse(resumed.Output).GetProperty("keys").GetInt32());
        var isQueue = File.ReadLines(In("out.jsonl")).ToLookup(row => row.Contains("queue", StringComparison.Ordinal));
        Assert.Equal(rows.Order(StringComparer.Ordinal), isQueue[false].Order(StringComparer.Ordinal));
        Assert.Equal(
            Queue, isQueue[true].SelectMany(row => JsonElement.Parse(row).GetProperty("value").Deserialize<string[]>()!));
        Assert.All(isQueue[true], (row, i) => Assert.EndsWith($"\"sibling\":{i + 1}}}", row, StringComparison.Ordinal));
    }

    /// <summary>
    /// Every third key has siblings, of which two have the same value and one expires. Every fifth of the others is an object.
    /// </summary>
    private static string[] RowsOf(int number)
    {
        var name = $"\"bucket\":\"default\",\"key\":\"k{number}\"";
        if (number % 3 > 0 && number % 5 == 1) return [$"{{{name},\"value\":{Objects[number / 15 % Objects.Length]}"];
        return number % 3 > 0 ? [$$"""{{{name}},"value":"{{number}}","type":"string"}"""] :
        [
            $$"""{{{name}},"value":"/wD+","type":"string","sibling":1,"value_encoding":"base64"}""",
            $$"""{{{name}},"value":"same","type":"string","expires_at":"2100-01-01T00:00:00.123Z","sibling":2}""",
            $$"""{{{name}},"value":"same","type":"string","sibling":3}""",
        ];
    }

    private static JsonElement? Progress(string folder) =>
        Directory.Exists(folder) && Directory.GetFiles(folder, "progress", SearchOption.AllDirectories) is [var file]
            ? JsonElement.Parse(File.ReadAllText(file))
            : null;

    private async Task StrongKeysTravelByPipes(RespClient redis)
    {
        string[][] writes =
            [["KV.USE", "locks"], ["SET", Binary, "=007", "PXAT", Expiry], ["SET", "own", "old"], ["SET", "unwanted", "1"]];
        Assert.All(await redis.AskAll(writes), reply => Assert.Equal("OK", reply.Text));
        await redis.AskAll([["RPUSH", "seq", "a;=1", "b"], ["PEXPIREAT", "seq", Expiry], ["SADD", "set", "old"]]);
        var csv = (await Kv(0, ["export", "--format", "csv", "--bucket", "locks", "--match", "???"])).Output;
        await redis.AskAll([["DEL", Binary], ["DEL", "unwanted"], ["SET", "own", "new"], ["DEL", "seq"], ["SADD", "set", "new"]]);

        Assert.Contains(
            "line 6: The type 'graph'", (await Kv(1, ["import", "-"], $"{csv}\nlocks,h,1,graph,,,,,\n")).Errors,
            StringComparison.Ordinal);
        Assert.Null((await redis.Ask("GET", Binary)).Text);

        await Kv(0, ["import", "-", "--keep-existing"], csv);
        var objects = await redis.AskAll([["LRANGE", "seq", "0", "-1"], ["PEXPIRETIME", "seq"], ["SCARD", "set"]]);
        Assert.Equal(["[$a;=1, $b]", $":{Expiry}", ":2"], objects.Select(reply => $"{reply}"));
        var found = await redis.AskAll(
            [["GET", Binary], ["PEXPIRETIME", Binary], ["GET", "own"], ["GET", "unwanted"], ["KV.USE", "default"]]);
        Assert.Equal(["=007", Expiry, "new", null, "OK"], found.Select(reply => reply.Text));
    }

    private async Task ImportIsResumed(RespClient redis, List<string> rows)
    {
        await redis.AskAll(
            [["SET", "k0", "replaced"], ["INCR", "k1"], ["SADD", "k3", "replaced"], ["RPUSH", "queue", "replaced"]]);
        var first = RowsOf(0).Length;
        var queue = JsonSerializer.Serialize(new { key = "queue", type = "list", value = Queue });
        await File.WriteAllLinesAsync(
            In("in.jsonl"),
            [
                """{"key":"k7","value":"comes again"}""", .. rows[..first], queue, .. rows[first..],
                """{"key":"past","value":"1","expires_at":"2020-01-01T00:00Z"}""",
            ]);
        await Killed(["import", In("in.jsonl")], () => Progress(In("kvstore"))?.GetProperty("Keys").GetInt64() > 3, node: 2);

        // Simulates a kill after only the first key was saved: the later writes are resent, and none may count as a new write.
        var saved = JsonObject.Create(Progress(In("kvstore"))!.Value)!;
        saved["Keys"] = 1;
        saved["Rows"] = first;
        await File.WriteAllTextAsync(
            Directory.GetFiles(In("kvstore"), "progress", SearchOption.AllDirectories)[0], saved.ToJsonString());

        var report = JsonElement.Parse((await Kv(0, ["import", In("in.jsonl"), "--resume", "--json"])).Output);
        var groupsAndCounters = 4 * rows.Count(row => row.Contains("stream", StringComparison.Ordinal));
        Assert.Equal(
            [Keys + 1, rows.Count + groupsAndCounters + Queue.Length, 1, 1],
            ((string[])["keys", "values", "repeated", "expired"]).Select(name => report.GetProperty(name).GetInt32()));
        Assert.Null(Progress(In("kvstore")));
        Assert.Equal("same", (await redis.Ask("GET", "k0")).Text);
    }

    /// <summary>Runs kv so slowly that it would take minutes, and kills it once it has saved some progress.</summary>
    private async Task Killed(string[] arguments, Func<bool> hasProgress, int? node = null)
    {
        using var kv = Process.Start("env", Line([.. arguments, "--rate", $"{Keys / 100}"]));
        try
        {
            await Waiting.Until(() => Task.FromResult(kv.HasExited || hasProgress()), "progress is saved");
            Assert.False(kv.HasExited);
            if (node is { } killed) await _cluster.Kill(killed);
        }
        finally
        {
            kv.Kill();
            await kv.WaitForExitAsync();
        }
    }

    private async Task<Ended> Kv(int code, string[] arguments, string? input = null)
    {
        var ended = await Programs.Run("env", Line(arguments), input);
        Assert.True(ended.ExitCode == code, $"{ended}");
        return ended;
    }

    private string[] Line(string[] arguments) =>
        [$"XDG_STATE_HOME={_folder}", "dotnet", Programs.Cli, .. arguments, "--node", $"127.0.0.1:{_cluster.HttpPort(1)}"];

    private string In(string name) => Path.Combine(_folder, name);
}
