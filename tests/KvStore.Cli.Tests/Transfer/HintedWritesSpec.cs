using KvStore.Http.Contracts.Maintenance;

namespace KvStore.Cli.Transfer;

public sealed class HintedWritesSpec
{
    [Fact]
    public void Only_the_hints_for_one_node_that_is_down_may_remain()
    {
        Assert.Null(HintedWrites.ProblemOf([("a", Holding()), ("b", Holding("c")), ("c", null)]));
        Assert.NotNull(HintedWrites.ProblemOf([("a", Holding()), ("b", Holding("a")), ("c", null)]));
        Assert.NotNull(HintedWrites.ProblemOf([("a", Holding()), ("b", null), ("c", null)]));
    }

    private static HintsResponse Holding(params string[] owners) => new(
        owners.Length, Bytes: 0, Delivered: 0, GivenUp: 0, TakingRate: 0,
        [.. owners.Select(id => new HintsResponse.Owner(id, 1))]);
}
