using KvStore.Cli.Backups;

namespace KvStore.Cli.Capacity;

[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class SizeLimitCheckSpec
{
    [Fact]
    public async Task Data_that_exceeds_the_limit_of_its_bucket_is_refused_before_the_first_write()
    {
        await using var node = await CommandNode.Start();
        var first = SixtyKilobytes(node, "first");
        var second = SixtyKilobytes(node, "second");
        await node.Kv($"import {second}");
        await node.Kv($"backup {node.PathOf("backups")}");
        await node.Kv("bucket change own --max-bytes 100KiB");
        await node.Kv("bucket change other --max-bytes 10KiB");

        await node.Refuses($"import {first} --into other", "its limit is 10.0 KiB; nothing was changed");
        await node.Kv($"import {first} --into own");
        await node.Kv($"import {first} --into own");
        await node.Refuses($"import {second} --into own --dry-run", "its limit is 100.0 KiB");
        await node.Refuses($"restore {node.PathOf("backups")} --bucket default --as own --merge --yes", "its limit is 100.0 KiB");
        await node.Kv($"import {second} --into own --dry-run --skip-space-check");

        Assert.Equal(":0", node.Ask("other", "DBSIZE"));
        Assert.Equal(":60", node.Ask("own", "DBSIZE"));
        await node.Kv("bucket change other --when-full evict");
        await node.Says($"import {first} --into other --dry-run", "It will evict keys");
    }

    private static string SixtyKilobytes(CommandNode node, string name)
    {
        var path = node.PathOf($"{name}.csv");
        File.WriteAllLines(path, ["key,value", .. Enumerable.Range(0, 60).Select(i => $"{name}{i},{new string('v', 1000)}")]);
        return path;
    }
}
