using System.Text.RegularExpressions;
using KvStore.Simulator.Restoring;
using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Tests.Restoring;

public sealed class RecoverySimulationSpec
{
    [Fact]
    [Trait("Run", "Release")]
    public void Each_cut_is_one_moment_through_kills_a_join_and_wrong_clocks() => Check("restore", cuts: 12);

    [Fact]
    [Trait("Run", "Long")]
    public void A_seed_takes_the_same_steps_again() => Assert.Equal(Check("restore", cuts: 5), Check("restore", cuts: 5));

    [Fact]
    [Trait("Run", "Long")]
    public void No_cut_of_a_thousand_shows_a_violation() => SimulatorProcess.CheckFreshSeeds(RecoveryScenarios.All, count: 5);

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("StampNotAdopted", "^torn")]
    [InlineData("RingWriteUnmarked", "^lost: .* in flushed")]
    [InlineData("CommittedPartIgnored", "^torn: .* in (default|siblings|strong)")]
    public void A_planted_bug_is_found(string bug, string pattern)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(
            Enumerable.Range(1, 10).SelectMany(
                seed => ClusterSimulation.Run(Scenario.Named("restore-clocks")!, (ulong)seed, hasPlantedBug: true).Violations),
            violation => Regex.IsMatch(violation, pattern));
    }

    /// <summary>Returns the hash of the run's steps.</summary>
    private static ulong Check(string scenario, int cuts)
    {
        var result = ClusterSimulation.Run(Scenario.Named(scenario)! with { Cuts = cuts }, seed: 1);
        Assert.True(result.Violations.Count == 0, $"{string.Join('\n', result.Violations)}\n{result.Options.Replay}");
        return result.TraceHash;
    }
}
