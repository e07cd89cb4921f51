using KvStore.Cli.Backups;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Http.Contracts.Nodes;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Capacity;

/// <summary>A bucket has 100 KB, and its node has 10 KB of free space.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class DiskSpaceCheckSpec
{
    private const int ValueBytes = 1000;

    private static readonly NodeStatus Status = PartialResponse.Of<NodeStatus>(
        new { quorum = new { n = 1 }, members = new[] { new { address = "node", free_bytes = 10 * ValueBytes } } });

    [Fact]
    public async Task New_keys_need_space_however_much_the_bucket_has()
    {
        await using var node = await StartFilled();

        var refusal = await Assert.ThrowsAsync<CliException>(() => Check(node, LoadOf("new")));

        Assert.Contains("each node needs at least", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_that_the_bucket_has_are_not_refused()
    {
        await using var node = await StartFilled();

        Assert.Empty(await Check(node, LoadOf("old")));
        var warning = Assert.Single(await Check(node, LoadOf("old") with { Replaces = true }));
        Assert.Contains("overwrites", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_that_cannot_be_compared_with_that_of_the_bucket_gets_a_warning()
    {
        await using var node = await StartFilled();

        Assert.Single(await Check(node, LoadOf("new") with { ReadKeys = null }));
    }

    private static async Task<CommandNode> StartFilled()
    {
        var node = await CommandNode.Start();
        var pairs = Enumerable.Range(0, 100).Select(i => $"old{i} {new string('v', ValueBytes)}");
        Assert.Equal("+OK", node.Ask("default", $"MSET {string.Join(' ', pairs)}"));
        return node;
    }

    private static Task<IReadOnlyList<string>> Check(CommandNode node, BucketLoad load) =>
        new CapacityCheck(node.AsContext()).Run([load], Status);

    private static BucketLoad LoadOf(string prefix) =>
        new(BucketName.Default, BucketDefinition.Default(1), DataVolume.Estimate(95 * ValueBytes, samples: []))
        {
            ReadKeys = () => Enumerable.Range(0, 95).Select(i => (Key.Of($"{prefix}{i}"), (long)ValueBytes)),
        };
}
