using KvStore.Simulator.Combined;

namespace KvStore.Simulator.Tests.Combined;

public sealed class CombinedSimulationSpec
{
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Features_survive_faults_together_and_leave_only_live_data(ulong seed) => Check(seed);

    /// <summary>The other process has not run the earlier tests, so state that outlives a run shows too.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void A_seed_takes_the_same_steps_in_any_process() =>
        Assert.Contains(Check(seed: 1), SimulatorProcess.Run("--scenario", "combined", "--seed", "1"), StringComparison.Ordinal);

    [Fact]
    [Trait("Run", "Long")]
    public void No_fresh_seed_shows_a_violation() => SimulatorProcess.CheckFreshSeeds([CombinedSimulation.Scenario], count: 300);

    /// <summary>Checks one run, and returns its trace as <c>kv sim</c> prints it.</summary>
    private static string Check(ulong seed)
    {
        var result = ClusterSimulation.Run(CombinedSimulation.Scenario, seed);
        Assert.True(result.Violations.Count == 0, $"{string.Join('\n', result.Violations)}\n{result.Options.Replay}");
        Assert.NotEmpty(result.Meetings);
        return $"combined: {result.Steps} steps, trace {result.TraceHash:x16}";
    }
}
