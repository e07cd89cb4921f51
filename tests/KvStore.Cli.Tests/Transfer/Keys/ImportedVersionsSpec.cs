using KvStore.Cli.Backups;
using KvStore.Cli.Nodes;
using KvStore.Core.Identity;
using KvStore.Redis.Commands.Transactions;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer.Keys;

[Collection(nameof(JsonOutputSpec))]
public sealed class ImportedVersionsSpec
{
    /// <summary>WATCH compares the version, so it would otherwise miss that the hash was replaced.</summary>
    [Fact]
    public async Task A_hash_that_is_imported_into_an_emptied_strong_bucket_has_a_new_version()
    {
        await using var node = await CommandNode.Start();
        await node.Kv("bucket create locks --policy strong");
        node.Ask("locks", "HSET door state before");
        var before = await VersionAt(node);
        var file = node.PathOf("keys.jsonl");
        await File.WriteAllTextAsync(file, """{"bucket":"locks","key":"door","type":"hash","value":{"state":"imported"}}""");

        await node.Kv("bucket empty locks --yes");
        await node.Kv($"import {file}");

        Assert.EndsWith("imported", node.Ask("locks", "HGET door state"), StringComparison.Ordinal);
        Assert.True(await VersionAt(node) > before);
    }

    private static async Task<ulong> VersionAt(CommandNode node)
    {
        await using var client = await DataAccess.Connect(node.AsContext(), ClusterReader.RequestTimeout);
        var key = new BucketKey(BucketName.Create("locks"), Key.Of("door"));
        var read = await client.Invoke(key, ReadMark.Of(key.Key.Memory), CancellationToken.None);
        return ReadMark.Watch(key.Key.Memory, read.Value!).Mark;
    }
}
