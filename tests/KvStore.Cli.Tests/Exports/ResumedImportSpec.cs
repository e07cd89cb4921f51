using System.Text;
using KvStore.Cli.Backups;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Cli.TableFiles;

namespace KvStore.Cli.Exports;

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
    public async Task Long_after_an_interruption_absent_keys_that_may_have_been_sent_need_a_second_resume(string policy)
    {
        await using var node = await CommandNode.Start(policy);
        string[] rows =
        [
            """{"key":"text","value":"imported"}""", """{"key":"jobs","type":"list","value":["a"]}""",
            """{"key":"unsent","value":"imported"}""",
        ];

        // A key whose tombstone has been reaped is like one that was never written.
        var resumed = await Import(node, rows, ImportPosition.Beginning(now: 1_000) with { Sent = 2 });

        Assert.Equal(":0", node.Ask("default", "EXISTS text jobs"));
        Assert.Equal((1, 2), (resumed.Keys, resumed.Absent.Count));
        Assert.Equal(ExitCode.Unknown, ImportOutput.ExitCodeAfter(resumed));
        Assert.Equal(":1", node.Ask("default", "DEL unsent"));

        var again = await Import(node, rows, Saved(node));

        Assert.Equal(2, again.Keys);
        Assert.Null(Saved(node));
        Assert.Equal(":2", node.Ask("default", "EXISTS text jobs"));
        Assert.Equal(":0", node.Ask("default", "EXISTS unsent"));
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

    private static async Task<ImportPosition> Import(CommandNode node, IEnumerable<string> rows, ImportPosition? start)
    {
        await using var client = await DataAccess.Connect(node.AsContext(), ClusterReader.RequestTimeout);
        var ring = await client.GetRingAsync();
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', rows)));
        var plan = new ImportPlan(file, TestImport.Usual, ImportTarget.Of(ring, client.MaxValueBytes));
        ImportOutput.Check(plan, "the file", false, CancellationToken.None);
        start ??= ImportPosition.Beginning(plan.Now);
        var retries = new RetryPolicy(ClusterReader.RequestTimeout, CancellationToken.None);
        var writer = new ClusterWriter(client, retries, start.Session, false, isAdmin: true, CancellationToken.None);
        using var folder = new WorkFolder(node.PathOf("progress"), advice: "");
        var import = new Import(plan, ring, writer, folder, start);
        await import.Run(rate: null, CancellationToken.None);
        return import.Place;
    }

    private static ImportPosition? Saved(CommandNode node)
    {
        using var folder = new WorkFolder(node.PathOf("progress"), advice: "");
        return folder.Load<ImportPosition>(ResumeMode.Resume, "the import");
    }

    private static string ItemOf(string id, string value) => $$$"""{"Item":{"id":{"S":"{{{id}}}"},"v":{"S":"{{{value}}}"} } }""";

    private static async Task Put(CommandNode node, string id, string value)
    {
        await File.WriteAllTextAsync(node.PathOf("item.jsonl"), ItemOf(id, value));
        await node.Kv($"import {node.PathOf("item.jsonl")} --into orders --partition-key id:S");
    }

    private static async Task<TableImportPosition> ImportItems(CommandNode node, TableImportPosition? saved)
    {
        using var cluster = await TableClient.Open(node.AsContext(), ClusterReader.RequestTimeout);
        using var file = new MemoryStream(Encoding.UTF8.GetBytes($"{ItemOf("a", "imported")}\n{ItemOf("b", "imported")}"));
        var plan = new TableImportPlan(
            new TableInput(file), new TableImportOptions([]) { Into = "orders" },
            (table, definition) => TargetTable.Resolve(cluster, table, true, definition));
        using var progress = new ProgressLine();
        await plan.Check(progress, Assert.Fail, CancellationToken.None);
        using var folder = new WorkFolder(node.PathOf("progress"), advice: "");
        var run = new TableImportRun(plan, cluster, folder, keepsExisting: false);
        await run.Run(saved, rate: null, CancellationToken.None);
        return run.Place;
    }
}
