using KvStore.Core.AntiEntropy;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.AntiEntropy;

public sealed class TreeMemorySpec
{
    private const int Depth4Bytes = sizeof(ulong) * (1 + 16 + 256 + 4096 + 65_536);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(Depth4Bytes - 1, 3)]
    [InlineData(Depth4Bytes + 16, 4)]
    [InlineData(1L << 40, HashTree.MaxDepth)]
    public void A_share_of_memory_allows_the_deepest_tree_that_fits(long bytes, int depth) =>
        Assert.Equal(depth, HashTree.DepthWithin(bytes));

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(HashTree.MaxDepth, 4)]
    public void A_crowded_tree_grows_in_one_scan_and_only_up_to_its_limit(int maxDepth, int depth)
    {
        var tree = new ReplicaTree(Filled(depth: 1, keys: 200_000), maxDepth);
        var effects = new List<ReplicaEffect>();

        tree.Grow(ReplicaRole.Primary, effects);

        Assert.Equal(depth, tree.Current.Depth);
        Assert.Equal(depth > 1 ? 1 : 0, effects.Count);
    }

    [Fact]
    public void A_tree_that_is_too_deep_is_cut_to_its_upper_levels()
    {
        var cut = Filled(depth: 3, keys: 1000).LimitedTo(2);
        var shallow = Filled(depth: 2, keys: 1000);

        Assert.Equal((shallow.Depth, shallow.Keys, shallow.Root), (cut.Depth, cut.Keys, cut.Root));
        Assert.All(Enumerable.Range(0, shallow.Leaves), leaf => Assert.Equal(shallow.Sum(2, leaf), cut.Sum(2, leaf)));
    }

    private static HashTree Filled(int depth, int keys)
    {
        var tree = new HashTree(depth);
        for (var key = 1UL; key <= (ulong)keys; key++)
            tree.Update(new Token(key * 0x9E3779B97F4A7C15), before: 0, after: key);
        return tree;
    }
}
