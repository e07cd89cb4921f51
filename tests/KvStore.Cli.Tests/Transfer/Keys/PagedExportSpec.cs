using KvStore.Cli.Backups;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Identity;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer.Keys;

[Collection(nameof(JsonOutputSpec))]
public sealed class PagedExportSpec : IAsyncLifetime
{
    private const string Small = """
        {"key":"cart","value":"older","sibling":1}
        {"key":"cart","value":"newer","sibling":2,"expires_at":"2099-01-01T00:00:00.000Z"}
        {"key":"text","value":"<\"a\\b\"> & 'c'+`"}
        {"key":"binary","value":"/wD+","value_encoding":"base64"}
        {"key":"user","value":{"age":"31","name":"Anna"},"type":"hash"}
        {"key":"jobs","value":["wash","dry"],"type":"list"}
        {"key":"scores","value":{"anna":1.5},"type":"zset"}
        """;

    private static readonly string[] Commands =
    [
        "SET deleted v", "DEL deleted", "SET expired v", "PEXPIREAT expired 1", "SET touched v", "EXPIREAT touched 4102444800",
        "INCR counter", "INCRBY counter 5", "SADD emptied a", "SREM emptied a", "SADD set b a", "EXPIREAT set 4102444800",
        "HEXPIREAT user 4102444800 FIELDS 1 age", "HINCRBY user visits 2", "XADD stream 1-1 f v", "XGROUP CREATE stream g 0",
        "SADD retyped a", "SET retyped v", "LPUSH jobs sort",
    ];

    private CommandNode _node = null!;

    public async Task InitializeAsync() => _node = await CommandNode.Start();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Pages_give_the_same_rows_as_reading_each_key()
    {
        var members = string.Join(',', Enumerable.Range(0, 30_000).Select(number => $"\"member {number}\""));
        var large = $$"""{"key":"large","value":[{{members}}],"type":"set"}""";
        var value = new string('v', 1000);
        var many = Enumerable.Range(0, 600).Select(number => $$"""{"key":"{tag}{{number}}","value":"{{value}}"}""");
        await File.WriteAllLinesAsync(_node.PathOf("in.jsonl"), [Small, large, .. many]);
        await _node.Kv($"import {_node.PathOf("in.jsonl")} --yes");
        Assert.All(Commands, command => Assert.NotEqual('-', _node.Ask("default", command)[0]));

        await _node.Says($"export {_node.PathOf("paged.jsonl")}", "exported: 612 keys");

        await using var client = await DataAccess.Connect(_node.AsContext(), ClusterReader.RequestTimeout);
        var cluster = new ClusterReader(client, new RetryPolicy(TimeSpan.FromMinutes(1), default), default);
        var writer = new RowWriter(RowFormat.Jsonl, isPlain: false, isStream: false);
        using (var progress = new ProgressLine())
        using (var output = new ExportFile(_node.PathOf("read.jsonl"), "job", writer, ResumeMode.Refuse, overwrites: false))
        {
            var bucket = (await client.GetRingAsync()).Buckets.Find(BucketName.Default)!;
            await new Export(cluster, [bucket], output, progress).Run(new KeySelection([], []), rate: null, default);
        }
        Assert.Equal(LinesOf("read.jsonl"), LinesOf("paged.jsonl"));
        await _node.Says($"export {_node.PathOf("some.jsonl")} --match *59?", "exported: 10 keys");
    }

    [Fact]
    public async Task An_export_keeps_the_records_of_idempotent_additions_or_says_that_it_cannot()
    {
        const string Add = "XADD stream IDMP producer message * f v";
        var first = _node.Ask("default", Add);

        await _node.Kv($"export {_node.PathOf("all.csv")}");
        var rdb = await _node.IsIncomplete($"export {_node.PathOf("all.rdb")}");
        _node.Ask("default", "DEL stream");
        await _node.Kv($"import {_node.PathOf("all.csv")} --yes");

        Assert.Equal(first, _node.Ask("default", Add));
        Assert.Contains("IDMP records of 1 stream", rdb, StringComparison.Ordinal);
    }

    private string[] LinesOf(string name) => [.. File.ReadLines(_node.PathOf(name)).Order(StringComparer.Ordinal)];
}
