using System.Diagnostics;
using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Runs <c>kv sim</c> in child processes. A process simulates one cluster at a time, so more cores need more processes.
/// </summary>
internal static class SimulatorProcess
{
    /// <summary>Checks the seeds of the long form. A failure prints the command that replays its seed.</summary>
    public static void CheckFreshSeeds(IEnumerable<Scenario> scenarios, int count) =>
        Check(scenarios, LongForm.FirstSeed, LongForm.FirstSeed + count - 1);

    /// <summary>
    /// Checks a range of seeds, with one process for each core. Each process runs all the scenarios, because a new process spends
    /// as long in the JIT compiler as in forty runs.
    /// </summary>
    public static void Check(IEnumerable<Scenario> scenarios, int firstSeed, int lastSeed)
    {
        var names = scenarios.Select(scenario => scenario.Name).ToList();
        var seeds = Enumerable.Range(firstSeed, lastSeed - firstSeed + 1).ToList();
        Parallel.ForEach(seeds.Chunk((int)Math.Ceiling((double)seeds.Count / Environment.ProcessorCount)), share =>
            Assert.Contains(
                $"{share.Length * names.Count} runs, 0 failed",
                Run("--scenario", string.Join(',', names), "--seed", $"{share[0]}", "--count", $"{share.Length}"),
                StringComparison.Ordinal));
    }

    /// <summary>Returns the output of a run, which must find no violation.</summary>
    public static string Run(params string[] arguments)
    {
        var simulator = typeof(ClusterSimulation).Assembly.Location;
        using var process = Process.Start(
            new ProcessStartInfo("dotnet", [simulator, .. arguments]) { RedirectStandardOutput = true })!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, output);
        return output;
    }
}
