using Xunit.Abstractions;

namespace KvStore.Core.Tests.Simulation;

public sealed class SimulationSpec(ITestOutputHelper output)
{
    [Fact]
    public void No_run_violates_a_guarantee() => SimRuns.AssertSound(1_000, fresh: 200_000, SimOptions.Draw, output);

    [Fact]
    [Trait("Run", "Release")]
    public void No_run_without_terms_violates_a_guarantee() =>
        SimRuns.AssertSound(5_000, fresh: 0, seed => SimOptions.Draw(seed) with { Terms = false }, output);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_seed_replays_one_run_exactly(bool terms)
    {
        var options = SimOptions.Draw(1) with { Terms = terms, Failovers = 0.3 };
        var first = new List<string>();
        var second = new List<string>();
        Assert.Empty(SimRuns.Run(options, first.Add));
        SimRuns.Run(options, second.Add);
        Assert.Equal(first, second);
    }
}
