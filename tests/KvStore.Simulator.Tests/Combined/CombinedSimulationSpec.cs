using System.Text.RegularExpressions;
using KvStore.PlantedBugs;
using KvStore.Simulator.Combined;
using KvStore.Simulator.Combined.Features;

namespace KvStore.Simulator.Tests.Combined;

public sealed class CombinedSimulationSpec
{
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Features_survive_faults_together_and_leave_only_live_data(ulong seed) => Check(seed);

    [Fact]
    [Trait("Run", "Release")]
    public void A_ring_changes_while_a_disk_is_full() =>
        Check(Enumerable.Range(1, 10_000).Select(seed => (ulong)seed).First(seed => Mix.Of(seed).ChangesRingOnFullDisk));

    /// <summary>The other process has not run the earlier tests, so state that outlives a run shows too.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void A_seed_takes_the_same_steps_in_any_process() =>
        Assert.Contains(Check(seed: 1), SimulatorProcess.Run("--scenario", "combined", "--seed", "1"), StringComparison.Ordinal);

    [Fact]
    [Trait("Run", "Release")]
    public void A_physical_restore_passes_its_checks_and_takes_the_same_steps_in_any_process()
    {
        var seed = SeedsWithBackup(from: 0x17).First();
        var other = SimulatorProcess.Run("--scenario", "combined", "--seed", $"{seed}");
        Assert.Contains(Check(seed), other, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("NodesChooseTheirCuts", 0x16, "torn")]
    [InlineData("UnfinishedRestoreStarts", 0x16, "unfinished restore")]
    [InlineData("NameIndexNotReplayed", 0x16, "wrong SCAN")]
    [InlineData("IdentityRestored", 0x68, "old context")]
    [InlineData("FloorsNotRaised", 0x68, "repeated version.*repeated fencing token.*repeated offset")]
    public void A_planted_bug_in_a_physical_restore_is_found(string bug, int firstSeed, string pattern)
    {
        using var planted = PlantedBug.Enable(bug);
        var reports = SeedsWithBackup(firstSeed).Take(20).Select(
            seed => string.Join('\n', ClusterSimulation.Run(CombinedSimulation.Scenario, seed, hasPlantedBug: true).Violations));
        Assert.Contains(reports, report => Regex.IsMatch(report, $"physical restore: {pattern}", RegexOptions.Singleline));
    }

    [Fact]
    [Trait("Run", "Long")]
    public void No_fresh_seed_shows_a_violation() => SimulatorProcess.CheckFreshSeeds([CombinedSimulation.Scenario], count: 300);

    private static IEnumerable<ulong> SeedsWithBackup(int from) =>
        Enumerable.Range(from, 10_000).Select(seed => (ulong)seed).Where(seed => Mix.Of(seed).Features.Contains(Feature.Backup));

    /// <summary>Checks one run, and returns its trace as <c>kv sim</c> prints it.</summary>
    private static string Check(ulong seed)
    {
        var result = ClusterSimulation.Run(CombinedSimulation.Scenario, seed);
        Assert.True(result.Violations.Count == 0, $"{string.Join('\n', result.Violations)}\n{result.Options.Replay}");
        Assert.NotEmpty(result.Meetings);
        Assert.Equal(Mix.Of(seed).Features.Contains(Feature.Backup) ? 1 : 0, result.PhysicalRestores);
        return $"combined: {result.Steps} steps, trace {result.TraceHash:x16}";
    }
}
