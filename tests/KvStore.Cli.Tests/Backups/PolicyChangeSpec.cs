using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Cli.Backups;

/// <summary>A bucket that gets another policy because it is empty loses no acknowledged write.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class PolicyChangeSpec
{
    [Theory]
    [InlineData("siblings", BucketPolicy.Strong, "default")]
    [InlineData("strong", BucketPolicy.Siblings, "default")]
    [InlineData("siblings", BucketPolicy.Strong, "db3")]
    public async Task A_write_after_the_last_check_of_a_restore_prevents_the_change(
        string founded, BucketPolicy saved, string bucket)
    {
        await using var node = await CommandNode.Start(founded);
        using var target = await node.AsTarget();
        Assert.Equal("+OK", node.Ask(bucket, "SET late v"));

        var refusal = await Assert.ThrowsAsync<CliException>(() => target.Change(RenewalAs(saved), CancellationToken.None));

        Assert.Contains($"'{bucket}' has keys", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(":2", node.Ask(bucket, "APPEND late w"));
    }

    [Theory]
    [InlineData("siblings", "strong")]
    [InlineData("strong", "lww")]
    public async Task A_write_that_races_with_the_change_of_a_database_is_kept_if_it_is_acknowledged(string from, string to)
    {
        await using var node = await CommandNode.Start(from);
        using var target = await node.AsTarget();
        foreach (var database in Databases.Names.Take(5))
        {
            var before = await Epoch();
            var change = node.Kv($"bucket create {database} --policy {to}", expected: null);
            // The first new ring is the one in which the keys are counted for the last time.
            while (!change.IsCompleted && await Epoch() == before) await Task.Yield();
            var reply = node.Ask(database.Value, "MSET a 1 b 2");
            await change;

            if (reply == "+OK") Assert.Equal(":2", node.Ask(database.Value, "EXISTS a b"));
            Assert.Equal("+OK", node.Ask(database.Value, "SET later v"));
        }

        async Task<RingEpoch> Epoch() => (await target.Describe(whole: false, CancellationToken.None)).Ring.Epoch;
    }

    private static BucketChange.Empty RenewalAs(BucketPolicy policy) =>
        new(BucketName.Default) { Placement = KeyPlacement.Tag, Policy = policy };
}
