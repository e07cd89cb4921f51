using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Tables.Definitions;
using KvStore.Tables.Restoring;
using KvStore.Tables.Values;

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

        Task Write(string key, string member, bool isFirst, bool isLast)
        {
            var members = Members.OfSorted(ObjectType.Set, [new Member(Encoding.UTF8.GetBytes(member), default)]);
            var restored = new RestoredKey(Key.Of(key), [default], Version: policy == "strong" ? 1u : 0u)
            {
                Part = new RestoredPart(members, Source: 7, isFirst, isLast),
            };
            return target.Write(BucketName.Default, new RestoreBatch([restored], Replaces: false), CancellationToken.None);
        }
    }

    [Fact]
    public async Task A_table_is_being_created_until_a_restore_has_finished_it()
    {
        await using var node = await CommandNode.Start();
        await File.WriteAllTextAsync(node.PathOf("items.jsonl"), """{"Item":{"id":{"S":"a"}}}""");
        await node.Kv($"import {node.PathOf("items.jsonl")} --into orders --partition-key id:S");
        await node.Kv($"backup {node.PathOf("backups")}");
        using var target = await node.AsTarget();
        var key = new KeySchema(new KeyAttribute("id", AttributeType.S), Sort: null);
        var begun = new TableDefinition(0, "copy", key) { Status = TableStatus.Creating };
        await target.Write(new ItemBatch(begun, ItemBatchMode.Keep, []), CancellationToken.None);
        var export = $"export {node.PathOf("copy.jsonl")} --table copy --restart";

        await node.Refuses(export, "not finished");

        await node.Says($"restore {node.PathOf("backups")} --table orders --as copy --merge --yes", "1 restored");
        await node.Says(export, "1 item");
    }
}
