using System.Collections.Concurrent;
using System.Globalization;
using Xunit.Abstractions;

namespace KvStore.Core.Tests.Simulation;

/// <summary>Runs the simulator with many seeds. KV_SIM_SEED=n runs only that seed, and prints its trace.</summary>
internal static class SimRuns
{
    private const int MaxSearchedSeeds = 20_000;
    private const int MaxReported = 20;

    /// <summary>Returns the violations of one run.</summary>
    public static IReadOnlyList<string> Run(SimOptions options, Action<string>? trace = null)
    {
        try
        {
            var world = new SimWorld(options, trace);
            world.Run();
            return Checkers.Check(world);
        }
        catch (InvariantViolationException broken)
        {
            return [$"{broken.Message}\n{broken.StackTrace}"];
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"The run with seed {options.Seed} failed.", failure);
        }
    }

    /// <summary>Asserts that no run has a violation. KV_SIM_RUNS overrides the number of fresh seeds.</summary>
    public static void AssertSound(int count, int fresh, Func<int, SimOptions> draw, ITestOutputHelper output)
    {
        var only = Setting("KV_SIM_SEED");
        var failures = new ConcurrentQueue<string>();
        Parallel.ForEach(only is null ? Seeds.Of(1, count, Setting("KV_SIM_RUNS") ?? fresh) : [only.Value], (seed, loop) =>
        {
            if (Run(draw(seed), only is null ? null : output.WriteLine) is [var first, ..] found)
                failures.Enqueue($"seed {seed}: {first} (+{found.Count - 1})\n{draw(seed)}");
            if (failures.Count >= MaxReported)
                loop.Stop();
        });
        Assert.True(failures.IsEmpty, $"{string.Join('\n', failures)}\nTo trace a run, repeat this test with KV_SIM_SEED=seed.");
    }

    /// <summary>Enables a bug and tries seeds until a violation that starts with <paramref name="violation"/> is found.</summary>
    /// <remarks><paramref name="firstSeed"/> is a seed that is known to expose the bug. After a protocol change other seeds do,
    /// and the search only takes longer.</remarks>
    public static void Catch(
        string bug, Func<int, SimOptions> draw, ITestOutputHelper output, int firstSeed = 1, string violation = "")
    {
        int caught;
        using (PlantedBug.Enable(bug))
        {
            caught = Enumerable.Range(firstSeed, MaxSearchedSeeds)
                .FirstOrDefault(seed => Run(draw(seed)).Any(found => found.StartsWith(violation, StringComparison.Ordinal)));
        }
        Assert.True(caught != 0, $"{bug} went unnoticed");
        output.WriteLine($"{bug} is found with seed {caught}");
        using (PlantedBug.Enable(null))
            Assert.Empty(Run(draw(caught)));
    }

    private static int? Setting(string name) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out var value) ? value : null;
}
