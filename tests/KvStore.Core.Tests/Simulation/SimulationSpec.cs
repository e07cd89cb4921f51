using System.Collections.Concurrent;
using System.Globalization;
using Xunit.Abstractions;

namespace KvStore.Core.Tests.Simulation;

public sealed class SimulationSpec(ITestOutputHelper output)
{
    /// <summary>KV_SIM_FIRST=n starts at seed n, to explore new seeds.</summary>
    internal static readonly int First =
        int.TryParse(Environment.GetEnvironmentVariable("KV_SIM_FIRST"), CultureInfo.InvariantCulture, out var first) ? first : 1;

    [Fact]
    public void No_run_violates_a_guarantee()
    {
        var failures = new ConcurrentBag<string>();
        Parallel.For(First, First + RunsOf(usual: 5_000), (seed, loop) =>
        {
            var found = Run(SimOptions.Draw(seed));
            if (found.Count == 0)
                return;
            failures.Add($"seed {seed}: {found[0]} (+{found.Count - 1})\n{SimOptions.Draw(seed)}");
            if (failures.Count > 20)
                loop.Stop();
        });
        foreach (var failure in failures)
            output.WriteLine(failure);
        Assert.Empty(failures);
    }

    /// <summary>Traces one run in full. KV_SIM_SEED=n replays the seed that a failure reported.</summary>
    [Fact]
    public void A_seed_replays_one_run_exactly()
    {
        var seed = int.TryParse(Environment.GetEnvironmentVariable("KV_SIM_SEED"), CultureInfo.InvariantCulture, out var given)
            ? given
            : 1;
        var (first, second) = (new List<string>(), new List<string>());
        var found = Run(SimOptions.Draw(seed), first.Add);
        Run(SimOptions.Draw(seed), second.Add);
        foreach (var line in first.Concat(found).Append(SimOptions.Draw(seed).ToString()))
            output.WriteLine(line);
        Assert.Equal(first, second);
        Assert.Empty(found);
    }

    /// <summary>
    /// Returns the number of runs. KV_TEST_LONG=1 multiplies the usual number by forty, and KV_SIM_RUNS overrides it.
    /// </summary>
    internal static int RunsOf(int usual) =>
        int.TryParse(Environment.GetEnvironmentVariable("KV_SIM_RUNS"), CultureInfo.InvariantCulture, out var runs) ? runs
        : Environment.GetEnvironmentVariable("KV_TEST_LONG") == "1" ? 40 * usual
        : usual;

    internal static IReadOnlyList<string> Run(SimOptions options, Action<string>? trace = null)
    {
        try
        {
            var world = new SimWorld(options, trace);
            world.Run();
            return Checkers.Check(world);
        }
        catch (InvariantViolationException broken)
        {
            return [broken.ToString()];
        }
    }
}
