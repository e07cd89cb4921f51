using System.Text;
using KvStore.Backups.Full;
using KvStore.Cli.Backups.Restore;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Objects;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Cli.Backups;

/// <summary>Clients cannot take a partly restored table or collection for the whole.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class UnfinishedRestoreSpec
{
    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public async Task A_collection_can_only_be_deleted_until_its_last_part_is_restored(string policy)
    {
        await using var node = await CommandNode.Start(policy);
        using var target = await node.AsTarget();
        await Write("tags", "a", isFirst: true, isLast: false);
        await Write("abandoned", "a", isFirst: true, isLast: false);

        Assert.StartsWith("-TRYAGAIN", node.Ask("default", "SCARD tags"), StringComparison.Ordinal);
        Assert.StartsWith("-TRYAGAIN", node.Ask("default", "SADD tags c"), StringComparison.Ordinal);
        Assert.Equal(":1", node.Ask("default", "DEL abandoned"));

        await Write("tags", "b", isFirst: false, isLast: false);
        await Write("tags", "c", isFirst: false, isLast: true);
        Assert.Equal(":1", node.Ask("default", "SADD tags d"));

        // A repeated part arrives late.
        await Write("tags", "b", isFirst: false, isLast: false);
        Assert.Equal(":4", node.Ask("default", "SCARD tags"));

        Task Write(string key, string member, bool isFirst, bool isLast) =>
            target.Write(BucketName.Default, Part(policy, key, member, isFirst, isLast), CancellationToken.None);
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public async Task Later_parts_leave_a_collection_that_a_client_has_deleted(string policy)
    {
        await using var node = await CommandNode.Start(policy);
        using var target = await node.AsTarget();
        foreach (var key in (string[])["deleted", "recreated"])
        {
            await target.Write(BucketName.Default, Part(policy, key, "a", isFirst: true, isLast: false), default);
            Assert.Equal(":1", node.Ask("default", $"DEL {key}"));
            if (key == "recreated") node.Ask("default", $"SADD {key} own");

            var last = await target.Write(BucketName.Default, Part(policy, key, "b", isFirst: false, isLast: true), default);

            Assert.Equal(new OutcomeCounts(0, 0, Kept: 1), last);
        }
        Assert.Equal(":0", node.Ask("default", "EXISTS deleted"));
        Assert.Equal(":1", node.Ask("default", "SCARD recreated"));
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public async Task A_hash_is_imported_although_the_fields_of_its_first_part_have_expired(string policy)
    {
        await using var node = await CommandNode.Start(policy);
        var fields = Enumerable.Range(0, 600).Select(number =>
            $$"""{"field":"f{{number}}","value":"{{new string('x', 500)}}","expires_at":"2001-01-01T00:00:00.000Z"}""");
        var row = $$"""{"key":"fields","type":"hash","value":[{{string.Join(',', fields)}},{"field":"z","value":"1"}]}""";
        await File.WriteAllTextAsync(node.PathOf("hash.jsonl"), row);

        await node.Says($"import {node.PathOf("hash.jsonl")} --yes", "imported: 1 key");

        Assert.Equal(":1", node.Ask("default", "HLEN fields"));
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public async Task An_unfinished_collection_is_not_exported_and_stays_unfinished_in_a_backup(string policy)
    {
        await using var node = await CommandNode.Start(policy);
        using var target = await node.AsTarget();
        await target.Write(BucketName.Default, Part(policy, "tags", "a", isFirst: true, isLast: false), default);
        var export = await node.Kv($"export {node.PathOf("tags.jsonl")} --timeout 1", expected: null);
        await node.Kv($"backup {node.PathOf("backups")}");
        Assert.Equal(":1", node.Ask("default", "DEL tags absent"));

        var restore = await node.Kv($"restore {node.PathOf("backups")} --key tags --yes", ExitCode.Unknown);

        Assert.StartsWith("-TRYAGAIN", node.Ask("default", "SCARD tags"), StringComparison.Ordinal);
        Assert.Contains("only a part of the key", restore, StringComparison.Ordinal);
        Assert.Contains("1 restored, 0 replaced, 0 kept, 1 of them incomplete", restore, StringComparison.Ordinal);
        Assert.Contains("being restored or imported", export, StringComparison.Ordinal);
        Assert.False(File.Exists(node.PathOf("tags.jsonl")));
    }

    [Fact]
    public async Task A_table_is_being_created_until_a_restore_has_finished_it()
    {
        await using var node = await CommandNode.Start();
        await File.WriteAllTextAsync(node.PathOf("items.jsonl"), """{"Item":{"id":{"S":"a"}}}""");
        await node.Kv($"import {node.PathOf("items.jsonl")} --into orders --partition-key id:S");
        await node.Kv($"backup {node.PathOf("backups")}");
        using var target = await node.AsTarget();
        await BeginTable(target);
        var export = $"export {node.PathOf("copy.jsonl")} --table copy --restart";

        await node.Refuses(export, "table copy is still being imported or restored");

        await node.Says($"restore {node.PathOf("backups")} --table orders --as copy --merge --yes", "1 restored");
        await node.Says(export, "1 item");
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public async Task The_plan_of_a_physical_restore_names_what_is_unfinished_in_the_backup(string policy)
    {
        await using var node = await CommandNode.Start(policy);
        using var target = await node.AsTarget();
        await target.Write(BucketName.Default, Part(policy, "whole", "a", isFirst: true, isLast: false), default);
        await target.Write(BucketName.Default, Part(policy, "whole", "b", isFirst: false, isLast: true), default);
        await node.Kv($"backup {node.PathOf("before")}");
        await target.Write(BucketName.Default, Part(policy, "tags", "a", isFirst: true, isLast: false), default);
        await BeginTable(target);
        await BeginJournal(node);
        await node.Kv($"backup {node.PathOf("during")}");

        await node.Kv(Planning("before", "whole.json"));
        var planned = await node.Kv(Planning("during", "plan.json"), ExitCode.Unknown);

        Assert.Contains("only a part of the key tags", planned, StringComparison.Ordinal);
        Assert.Contains("table 'copy' was being imported", planned, StringComparison.Ordinal);
        Assert.Contains("journal in bucket 'events' was being imported", planned, StringComparison.Ordinal);
        var plan = ManifestFile.ReadPlan("plan", await File.ReadAllBytesAsync(node.PathOf("plan.json")));
        Assert.Equal(3, plan.Unfinished.Count);
        await node.Says($"{Planning("during", "quick.json")} --quick", "wrote");

        var asJson = await node.Kv($"{Planning("during", "other.json")} --json", ExitCode.Unknown);
        Assert.Contains("\"outcome\":\"incomplete\"", asJson, StringComparison.Ordinal);

        string Planning(string backup, string file) => $"restore {node.PathOf(backup)} --write-plan {node.PathOf(file)} --yes";
    }

    [Fact]
    public async Task A_restore_reports_a_journal_whose_import_was_not_finished()
    {
        await using var node = await CommandNode.Start();
        await BeginJournal(node);
        await node.Kv($"backup {node.PathOf("backups")}");

        var restore = await node.Kv($"restore {node.PathOf("backups")} --bucket events --as copy --yes", ExitCode.Unknown);

        Assert.Contains("journal in bucket 'copy' was being imported", restore, StringComparison.Ordinal);
    }

    private static Task<OutcomeCounts> BeginTable(TargetCluster target)
    {
        var key = new KeySchema(new KeyAttribute("id", AttributeType.S), Sort: null);
        var begun = new TableDefinition(0, "copy", key) { Status = TableStatus.Creating };
        return target.Write(new ItemBatch(begun, ItemBatchMode.Keep, []), CancellationToken.None);
    }

    private static async Task BeginJournal(CommandNode node)
    {
        await node.Kv("bucket create events --policy strong");
        var marker = Encoding.UTF8.GetString(new JournalLayout(4, true) { Importing = 7 }.Encode());
        Assert.Equal("+OK", node.Send("events", "SET", Encoding.UTF8.GetString(JournalLayout.MarkerKey.Span), marker));
    }

    private static RestoreBatch Part(string policy, string key, string member, bool isFirst, bool isLast)
    {
        var members = Members.OfSorted(ObjectType.Set, [new Member(Encoding.UTF8.GetBytes(member), default)]);
        return BatchOf(policy, key, new RestoredPart(members, Source: 7, isFirst, isLast));
    }

    private static RestoreBatch BatchOf(string policy, string key, RestoredPart part) =>
        new([new RestoredKey(Key.Of(key), [default], Version: policy == "strong" ? 1u : 0u) { Part = part }], Replaces: false);
}
