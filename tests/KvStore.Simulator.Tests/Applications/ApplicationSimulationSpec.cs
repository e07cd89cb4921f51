using KvStore.Simulator.Applications;
using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Tests.Applications;

public sealed class ApplicationSimulationSpec
{
    private static readonly string[] Usual = ["apps"];

    public static TheoryData<string> UsualScenarios => [.. Usual];

    public static TheoryData<string> OtherScenarios => [.. ApplicationScenarios.All.Select(one => one.Name).Except(Usual)];

    [Theory]
    [MemberData(nameof(UsualScenarios))]
    public void Changes_and_events_are_stored_once_and_a_lease_has_one_holder(string name) => Check(name, seed: 1);

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(OtherScenarios))]
    public void The_same_holds_under_the_other_faults(string name) => Check(name, seed: 1);

    [Fact]
    [Trait("Run", "Release")]
    public void A_seed_takes_the_same_steps_again_and_in_another_process()
    {
        var trace = Check("apps", seed: 2);

        Assert.Equal(trace, Check("apps", seed: 2));
        Assert.Contains(trace, SimulatorProcess.Run("--seed", "2", "--scenario", "apps"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void No_fresh_seed_shows_a_violation() =>
        SimulatorProcess.Check(ApplicationScenarios.All, LongForm.FirstSeed, LongForm.FirstSeed + 49);

    private static string Check(string name, ulong seed)
    {
        var result = ClusterSimulation.Run(Scenario.Named(name)!, seed);
        Assert.True(result.Violations.Count == 0, $"{string.Join('\n', result.Violations)}\n{result.Options.Replay}");
        return $"{result.Steps} steps, trace {result.TraceHash:x16}";
    }
}
