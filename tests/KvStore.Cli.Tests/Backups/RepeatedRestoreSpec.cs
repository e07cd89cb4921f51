using KvStore.Core.Buckets;

namespace KvStore.Cli.Backups;

/// <summary>A repeated restore undoes nothing that clients and operators have done since the first.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class RepeatedRestoreSpec
{
    [Fact]
    public async Task The_gaps_of_an_earlier_restore_are_filled_only_with_consent()
    {
        await using var node = await CommandNode.Start();
        var restore = await RestoreTwoBuckets(node);
        using var target = await node.AsTarget();
        var marker = (await target.Describe(whole: true, CancellationToken.None)).Note! with { HasGaps = true };
        await target.Write(RestoreBucket.Name, marker.ToBatch(), CancellationToken.None);
        node.Ask("default", "DEL a");

        await node.Refuses(restore, "keys that clients have deleted");
        await node.Says($"{restore} --accept-risk", "already; nothing was changed");
        Assert.Equal(":0", node.Ask("default", "EXISTS a"));

        await node.Says($"{restore} --yes", "keys that clients have deleted");
        Assert.Equal(":1", node.Ask("default", "EXISTS a"));
        await node.Says(restore, "already; nothing was changed");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_resumed_restore_warns_of_deleted_keys_unless_its_progress_is_exact(bool isExact)
    {
        await using var node = await CommandNode.Start();
        var restore = await RestoreTwoBuckets(node);
        using var target = await node.AsTarget();
        var state = await target.Describe(whole: true, CancellationToken.None);
        var marker = state.Note! with { Next = 1, IsExact = isExact, Epoch = state.Ring.Epoch };
        await target.Write(RestoreBucket.Name, marker.ToBatch(), CancellationToken.None);

        var report = await node.Kv(restore);

        Assert.Equal(!isExact, report.Contains("Those that clients have deleted since", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_bucket_that_exists_keeps_its_size_limit_and_a_dropped_one_gets_that_of_the_backup()
    {
        await using var node = await CommandNode.Start();
        var restore = await RestoreTwoBuckets(node);
        await node.Kv("bucket change own --max-bytes 3MiB");
        await node.Kv("bucket empty own --yes");

        await node.Says(restore, "2 restored");
        await node.Says("bucket list", "\t3145728\t");

        await node.Kv("bucket drop own --yes");
        await node.Says(restore, "2 restored");
        await node.Says("bucket list", "\t1048576\t");
    }

    [Fact]
    public async Task Flushed_functions_return_with_consent()
    {
        await using var node = await CommandNode.Start();
        node.Send("default", "FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)");
        await using var target = await CommandNode.Start();
        var restore = $"restore {node.PathOf("backups")}";
        node.Ask("default", "SET k v");
        await node.Kv($"backup {node.PathOf("backups")}");
        await target.Kv(restore);
        await target.Says($"{restore} --yes", "already; nothing was changed");
        target.Ask("default", "FUNCTION FLUSH");

        await target.Says(restore, "--yes restores them again");
        Assert.StartsWith("-ERR", target.Ask("default", "FCALL f 0"), StringComparison.Ordinal);
        await target.Kv($"{restore} --yes");
        Assert.Equal(":1", target.Ask("default", "FCALL f 0"));
    }

    private static async Task<string> RestoreTwoBuckets(CommandNode node)
    {
        var restore = $"restore {node.PathOf("backups")}";
        await node.Kv("bucket change own --max-bytes 1MiB");
        foreach (var bucket in (string[])["default", "own"]) node.Ask(bucket, "MSET a 1 b 2");
        await node.Kv($"backup {node.PathOf("backups")}");
        foreach (var bucket in (string[])["default", "own"]) await node.Kv($"bucket empty {bucket} --yes");
        await node.Says(restore, "4 restored");
        return restore;
    }
}
