using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Users;

namespace KvStore.Simulator.Tests.Users;

public sealed class UserSimulationSpec
{
    [Theory]
    [Trait("Run", "Release")]
    [InlineData("users")]
    [InlineData("users-five")]
    public void Every_port_keeps_acknowledged_writes_and_takes_the_same_steps_in_another_process(string scenario)
    {
        var result = ClusterSimulation.Run(Scenario.Named(scenario)!, seed: 1);
        Assert.True(result.Violations.Count == 0, $"{string.Join('\n', result.Violations)}\n{result.Options.Replay}");
        Assert.InRange(result.Operations, 1000, int.MaxValue);
        var other = SimulatorProcess.Run("--seed", "1", "--scenario", scenario).Split('\n');
        Assert.Contains($"{scenario}: {result.Steps} steps, trace {result.TraceHash:x16}", other);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void No_fresh_seed_shows_a_violation() => SimulatorProcess.CheckFreshSeeds(UserSimulation.Scenarios, count: 100);
}
