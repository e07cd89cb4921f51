using KvStore.Simulator.Atomicity;
using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Tests.Atomicity;

public sealed class AtomicSimulationSpec
{
    [Fact]
    public void Transfers_and_moves_are_atomic_through_a_power_cut_a_sick_node_and_a_network_partition() => Check("atomic");

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("atomic-join")]
    [InlineData("atomic-leave")]
    [InlineData("atomic-split")]
    public void They_are_atomic_in_larger_and_changing_rings(string scenario) => Check(scenario);

    [Fact]
    [Trait("Run", "Release")]
    public void A_seed_takes_the_same_steps_again() => Assert.Equal(Check("atomic"), Check("atomic"));

    [Fact]
    [Trait("Run", "Long")]
    public void No_fresh_seed_shows_a_violation() => SimulatorProcess.CheckFreshSeeds(AtomicScenarios.All, count: 500);

    /// <summary>The checkers of the clients' histories must find it, and not only a timeout or an invariant.</summary>
    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("ReservedDotClaimed")]
    [InlineData("EndWithoutResult")]
    public void A_planted_bug_is_found(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(
            Enumerable.Range(1, 30).SelectMany(
                seed => ClusterSimulation.Run(Scenario.Named("atomic")!, (ulong)seed, hasPlantedBug: true).Violations),
            violation => violation.Split(':')[0] is "lww" or "siblings");
    }

    /// <summary>Returns the hash of the run's steps.</summary>
    private static ulong Check(string scenario)
    {
        var result = ClusterSimulation.Run(Scenario.Named(scenario)!, seed: 1);
        Assert.True(result.Violations.Count == 0, $"{string.Join('\n', result.Violations)}\n{result.Options.Replay}");
        Assert.InRange(result.Operations, 40, int.MaxValue);
        return result.TraceHash;
    }
}
