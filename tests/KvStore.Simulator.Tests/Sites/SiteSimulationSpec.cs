using KvStore.Simulator.Sites;

namespace KvStore.Simulator.Tests.Sites;

public sealed class SiteSimulationSpec
{
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(2)]
    [InlineData(3)]
    public void Losing_a_site_loses_nothing_that_was_acknowledged(ulong seed) => Check(seed);

    [Fact]
    [Trait("Run", "Release")]
    public void A_seed_takes_the_same_steps_again() => Assert.Equal(Check(seed: 1), Check(seed: 1));

    [Fact]
    [Trait("Run", "Long")]
    public void No_fresh_seed_shows_a_violation() => SimulatorProcess.CheckFreshSeeds([SiteSimulation.Scenario], count: 100);

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("QuorumIgnoresSites")]
    public void A_planted_bug_loses_a_write(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(
            Enumerable.Range(1, 30).SelectMany(
                seed => ClusterSimulation.Run(SiteSimulation.Scenario, (ulong)seed, hasPlantedBug: true).Violations),
            violation => violation.StartsWith("lost:", StringComparison.Ordinal));
    }

    private static ulong Check(ulong seed)
    {
        var result = ClusterSimulation.Run(SiteSimulation.Scenario, seed);
        Assert.True(result.Violations.Count == 0, $"{string.Join('\n', result.Violations)}\n{result.Options.Replay}");
        return result.TraceHash;
    }
}
