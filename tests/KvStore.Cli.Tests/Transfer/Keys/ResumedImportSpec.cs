using System.Globalization;
using System.Text;
using System.Text.Json;
using KvStore.Cli.Backups;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Tables;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>An import that is resumed from before its last writes keeps what clients have written to those keys since.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class ResumedImportSpec
{
    [Theory]
    [InlineData("siblings", 4)]
    [InlineData("siblings", ImportBatches.FromKeys)]
    [InlineData("lww", 4)]
    [InlineData("strong", 4)]
    public async Task Keys_that_clients_have_changed_are_kept(string policy, int strings)
    {
        await using var node = await CommandNode.Start(policy);
        var rows = Enumerable.Range(0, strings).Select(number => $$"""{"key":"k{{number}}","value":"imported"}""")
            .Append("""{"key":"tags","type":"set","value":["a"]}""").Append("""{"key":"other","type":"set","value":["a"]}""");
        var first = await Import(node, rows, start: null);
        node.Ask("default", "SET k0 later");
        node.Ask("default", "SADD tags b");
        if (policy != "strong") node.Ask("default", "DEL k1");

        var resumed = await Import(node, rows, first with { Keys = 0, Rows = 0 });

        Assert.EndsWith("later", node.Ask("default", "GET k0"), StringComparison.Ordinal);
        Assert.Equal(":2", node.Ask("default", "SCARD tags"));
        Assert.Equal(policy == "strong" ? ":1" : ":0", node.Ask("default", "EXISTS k1"));
        Assert.Equal(policy == "strong" ? 2 : 3, resumed.Kept);
        Assert.Equal(policy == "strong" ? 0 : 1, resumed.Deleted);
        Assert.Equal(strings + 2, resumed.Keys + resumed.Kept);
    }

    [Fact]
    public async Task A_value_from_before_the_import_is_replaced_although_its_key_may_have_been_sent()
    {
        await using var node = await CommandNode.Start();
        node.Ask("default", "SET k old");
        var interrupted = await Import(node, ["""{"key":"other","value":"imported"}"""], start: null);
        var start = interrupted with { Keys = 0, Rows = 0, Began = interrupted.Began + 60_000 };

        await Import(node, ["""{"key":"k","value":"imported"}"""], start);

        Assert.EndsWith("imported", node.Ask("default", "GET k"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public async Task After_a_kill_one_resume_writes_the_absent_keys_and_lists_those_that_may_have_been_sent(string policy)
    {
        await using var node = await CommandNode.Start(policy);
        string[] rows =
        [
            """{"key":"text","value":"imported"}""", """{"key":"jobs","type":"list","value":["a"]}""",
            """{"key":"unsent","value":"imported"}""",
        ];

        // A key whose tombstone has been reaped is like one that was never written.
        var resumed = await Import(node, rows, ImportPosition.Beginning(now: 1_000) with { Sent = 2 });

        Assert.Equal(":3", node.Ask("default", "EXISTS text jobs unsent"));
        Assert.Equal(3, resumed.Keys);
        using var folder = FolderOf(node);
        var doubts = new ImportDoubts(folder);
        Assert.Equal(
            ["""{"bucket":"default","key":"jobs"}""", """{"bucket":"default","key":"text"}"""],
            File.ReadLines(doubts.WrittenPath).Order(StringComparer.Ordinal));
        Assert.Equal(ExitCode.Done, ImportOutput.ExitCodeAfter(doubts, "key"));
    }

    [Theory]
    [InlineData("siblings", 400)]
    [InlineData("siblings", 10_000)]
    [InlineData("strong", 400)]
    public async Task After_a_stop_no_key_is_in_doubt_and_deleted_keys_stay_deleted(string policy, int keys)
    {
        await using var node = await CommandNode.Start(policy);
        var rows = Enumerable.Range(0, keys).Select(number => $$"""{"key":"k{{number}}","value":"imported"}""").ToList();
        await Assert.ThrowsAsync<OperationCanceledException>(() => Import(node, rows, start: null, stopsEarly: true));
        var stopped = Saved<ImportPosition>(node);
        Assert.Equal(stopped.Sent, stopped.Done);
        Assert.InRange(stopped.Done, 1, keys - 1);
        string[] all = [.. Enumerable.Range(0, keys).Select(number => $"k{number}")];
        Assert.Equal(stopped.Done, Sum("DEL"));

        await Import(node, rows, stopped);

        Assert.Equal(keys - stopped.Done, Sum("EXISTS"));
        using var folder = FolderOf(node);
        Assert.Equal(0, new ImportDoubts(folder).Written);

        long Sum(string command) => all.Chunk(200)
            .Sum(names => long.Parse(node.Send("default", [command, .. names])[1..], CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task After_a_kill_an_item_that_may_have_been_deleted_is_listed()
    {
        await using var node = await CommandNode.Start();
        await Put(node, "c", "old");
        var tables = await FingerprintOf(node);

        var resumed = await ImportItems(node, new TableImportPosition(tables, 0, 0) { Sent = 1 });

        Assert.Equal(2, resumed.Written);
        using var folder = FolderOf(node);
        Assert.Equal(["""{"table":"orders","key":{"id":{"S":"a"}}}"""], File.ReadLines(new ImportDoubts(folder).WrittenPath));
    }

    [Fact]
    public async Task An_export_and_a_restore_report_a_table_whose_import_has_not_finished()
    {
        await using var node = await CommandNode.Start();
        await Assert.ThrowsAsync<OperationCanceledException>(() => ImportItems(node, saved: null, stopsEarly: true));
        await File.WriteAllTextAsync(node.PathOf("users.jsonl"), ItemOf("c", "other"));
        await node.Kv($"import {node.PathOf("users.jsonl")} --table users --partition-key id:S");
        await node.Kv($"backup {node.PathOf("backups")}");
        await using var target = await CommandNode.Start();

        var export = await node.IsIncomplete($"export {node.PathOf("all.jsonl")} --all-tables");
        var restore = await target.IsIncomplete($"restore {node.PathOf("backups")}");

        Assert.Contains("table orders is still being imported", export, StringComparison.Ordinal);
        Assert.Contains("table 'orders' was being imported", restore, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_table_is_not_usable_until_its_import_has_finished()
    {
        await using var node = await CommandNode.Start();
        await Assert.ThrowsAsync<OperationCanceledException>(() => ImportItems(node, saved: null, stopsEarly: true));
        var tables = node.Node.OpenTables(waitsForIndexes: false);
        Assert.Equal(TableStatus.Creating, (await tables.FindTable("orders"))!.Status);
        await Assert.ThrowsAsync<TableException>(() => tables.Scan(new ScanRequest("orders")));
        await File.WriteAllTextAsync(node.PathOf("other.jsonl"), ItemOf("c", "other"));
        await node.Refuses($"import {node.PathOf("other.jsonl")} --into orders", "has not finished table 'orders'");

        await ImportItems(node, Saved<TableImportPosition>(node) with { Sent = 2 });

        Assert.Equal(2, (await tables.Scan(new ScanRequest("orders") { IsConsistent = true })).Page.Items.Count);
        using var folder = FolderOf(node);
        Assert.Equal(0, new ImportDoubts(folder).Written);
    }

    [Fact]
    public async Task Items_that_clients_have_changed_are_kept()
    {
        await using var node = await CommandNode.Start();
        await Put(node, "a", "old");
        var first = await ImportItems(node, saved: null);
        await Put(node, "a", "later");

        var resumed = await ImportItems(node, first with { Written = 0 });

        Assert.Equal((1, 1), (resumed.Written, resumed.Kept));
        await node.Kv($"export {node.PathOf("orders.jsonl")} --table orders");
        Assert.Contains("later", await File.ReadAllTextAsync(node.PathOf("orders.jsonl")), StringComparison.Ordinal);
    }

    private static async Task<ImportPosition> Import(
        CommandNode node, IEnumerable<string> rows, ImportPosition? start, bool stopsEarly = false)
    {
        await using var client = await DataAccess.Connect(node.AsContext(), ClusterReader.RequestTimeout);
        var ring = await client.GetRingAsync();
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', rows)));
        using var stop = new CancellationTokenSource();
        using var folder = FolderOf(node);
        Import? import = null;
        var plan = new ImportPlan(file, TestImport.Usual, ImportTarget.Of(ring, client.MaxValueBytes) with { Clock = Now });
        ImportOutput.Check(plan, "the file", false, CancellationToken.None);
        start ??= ImportPosition.Beginning(plan.Now);
        var retries = new RetryPolicy(ClusterReader.RequestTimeout, CancellationToken.None);
        var writer = new ClusterWriter(client, retries, start.Session, false, isAdmin: true, CancellationToken.None);
        import = new Import(plan, ring, writer, folder, start);
        using var line = new ProgressLine();
        await import.Run(rate: null, line, stop.Token);
        return import.Place;

        // The import reads the clock for each key that it sends.
        long Now()
        {
            if (stopsEarly && import?.Place.Sent > 0) stop.Cancel();
            return client.WallMilliseconds;
        }
    }

    private static WorkFolder FolderOf(CommandNode node) => new(node.PathOf("progress"), advice: "");

    private static T Saved<T>(CommandNode node)
        where T : class
    {
        using var folder = FolderOf(node);
        return folder.Load<T>(ResumeMode.Resume, "the import")!;
    }

    private static async Task<string> FingerprintOf(CommandNode node)
    {
        using var cluster = await TableClient.Open(node.AsContext(), ClusterReader.RequestTimeout);
        return WorkFolder.Fingerprint(new List<string> { (await cluster.Describe("orders")).Text("TableId") });
    }

    private static string ItemOf(string id, string value) => $$$"""{"Item":{"id":{"S":"{{{id}}}"},"v":{"S":"{{{value}}}"} } }""";

    private static async Task Put(CommandNode node, string id, string value)
    {
        await File.WriteAllTextAsync(node.PathOf("item.jsonl"), ItemOf(id, value));
        await node.Kv($"import {node.PathOf("item.jsonl")} --into orders --partition-key id:S");
    }

    private static async Task<TableImportPosition> ImportItems(
        CommandNode node, TableImportPosition? saved, bool stopsEarly = false)
    {
        using var cluster = await TableClient.Open(node.AsContext(), ClusterReader.RequestTimeout);
        using var file = new WatchedStream(Encoding.UTF8.GetBytes($"{ItemOf("a", "imported")}\n{ItemOf("b", "imported")}"));
        var exists = (await cluster.List()).Contains("orders");
        var definition = JsonElement.Parse("""
            {"KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],"BillingMode":"PAY_PER_REQUEST",
             "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}
            """);
        var plan = new TableImportPlan(
            new TableInput(file), new TableImportOptions([]) { Into = "orders" },
            (table, _) => TargetTable.Resolve(cluster, table, exists, definition));
        using var progress = new ProgressLine();
        await plan.Check(progress, Assert.Fail, CancellationToken.None);
        using var stop = new CancellationTokenSource();
        if (stopsEarly) file.OnRead = stop.Cancel;
        using var folder = FolderOf(node);
        var run = new TableImportRun(plan, cluster, folder, keepsExisting: false);
        await run.Run(saved, rate: null, progress, stop.Token);
        return run.Place;
    }

    private sealed class WatchedStream(byte[] bytes) : MemoryStream(bytes)
    {
        public Action? OnRead { get; set; }

        public override int Read(byte[] buffer, int offset, int count)
        {
            OnRead?.Invoke();
            return base.Read(buffer, offset, count);
        }
    }
}
