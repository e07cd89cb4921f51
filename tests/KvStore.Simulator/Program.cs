using System.Diagnostics;
using System.Globalization;
using KvStore.Cli.Help;
using KvStore.Simulator.Combined;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator;

/// <summary>
/// kv sim: simulates clusters with faults, each from a seed. Exit codes: 0 success, 1 a violation, 2 wrong usage.
/// </summary>
internal static class Program
{
    private const int ProgressEvery = 25;

    private const string Usage = """
        usage: kv sim [--seed S] [--count N] [--scenario NAME] [--trace]
          --seed S         the first seed (default 1; 0x... for hexadecimal), or several, separated by commas
          --count N        how many consecutive seeds to run from each (default 1)
          --scenario NAME  scenarios, separated by commas, or objects or redis for all that begin so
                           (default: all that are listed before objects)
          --trace          print every step
        """;

    public static int Main(string[] args)
    {
        ulong[] firstSeeds = [1];
        var count = 1;
        var trace = false;
        var scenarios = Scenario.All;
        for (var i = 0; i < args.Length; i++)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            switch (args[i])
            {
                case "--seed" when SeedsIn(value) is { } listed: firstSeeds = listed; i++; break;
                case "--count" when int.TryParse(value, out count) && count > 0: i++; break;
                case "--scenario" when ScenariosIn(value) is { } named: scenarios = named; i++; break;
                case "--scenario" when value == ObjectScenarios.Name: scenarios = ObjectScenarios.All; i++; break;
                case "--scenario" when value == "redis": scenarios = RedisScenarios.All; i++; break;
                case "--trace": trace = true; break;
                case "--help" or "-h": return Help();
                default: return WrongUsage(args[i], value);
            }
        }
        ulong[] seeds = [.. firstSeeds.SelectMany(first => Enumerable.Range(0, count).Select(offset => first + (ulong)offset))];
        return Run(seeds, scenarios, trace);
    }

    private static int Run(ulong[] seeds, IReadOnlyList<Scenario> scenarios, bool trace)
    {
        var count = seeds.Length;
        var failures = 0;
        var operations = 0L;
        var virtualTime = TimeSpan.Zero;
        var real = Stopwatch.StartNew();
        var coverage = new Coverage();
        for (var i = 0; i < count; i++)
        {
            if (i > 0 && (i % ProgressEvery == 0 || scenarios.Any(one => one.Cuts > 0)))
                Console.WriteLine($"after {i} seeds and {real.Elapsed.TotalSeconds:0} s: {failures} failed");
            foreach (var scenario in scenarios)
            {
                try
                {
                    var result = ClusterSimulation.Run(scenario, seeds[i], trace ? Console.Out : null);
                    operations += result.Operations;
                    virtualTime += result.VirtualTime;
                    coverage.Add(result.Meetings);
                    coverage.PhysicalRestores += result.PhysicalRestores;
                    coverage.KeyImages += result.KeyImages;
                    coverage.RowImages += result.RowImages;
                    if (count == 1) Console.WriteLine($"{scenario.Name}: {result.Steps} steps, trace {result.TraceHash:x16}");
                    if (result.NeedsReplacement) Console.WriteLine($"seed {seeds[i]}: a node asks to be replaced");
                    if (result.Violations.Count == 0) continue;
                    Console.WriteLine($"{string.Join('\n', result.Violations.Take(5))}\n  options: {result.Options}");
                    Console.WriteLine($"  replay:  ./kv sim --seed 0x{seeds[i]:x16} --scenario {scenario.Name}");
                }
                catch (SimulationException problem)
                {
                    Console.WriteLine(problem.Message);
                    if (problem.InnerException is { } cause) Console.WriteLine(cause.StackTrace);
                }
                failures++;
            }
        }
        if (count > 1 && scenarios.Contains(CombinedSimulation.Scenario)) Console.WriteLine(coverage);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{count * scenarios.Count} runs, {failures} failed, {operations} operations, "
            + $"{virtualTime.TotalHours:0.00} h of virtual time in {real.Elapsed.TotalSeconds:0.0} s, "
            + $"{Environment.CpuUsage.TotalTime.TotalSeconds:0.0} s of processor time"));
        return failures == 0 ? 0 : 1;
    }

    private static Scenario[]? ScenariosIn(string list)
    {
        var names = list.Split(',');
        Scenario[] named = [.. names.Select(Scenario.Named).OfType<Scenario>()];
        return named.Length == names.Length ? named : null;
    }

    private static ulong[]? SeedsIn(string list)
    {
        var seeds = new List<ulong>();
        foreach (var text in list.Split(','))
        {
            if (!TrySeed(text, out var seed)) return null;
            seeds.Add(seed);
        }
        return [.. seeds];
    }

    private static bool TrySeed(string text, out ulong seed) =>
        text.StartsWith("0x", StringComparison.Ordinal)
            ? ulong.TryParse(text.AsSpan(2), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out seed)
            : ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out seed);

    private static int Help()
    {
        Console.WriteLine(Usage);
        Console.WriteLine("scenarios:");
        foreach (var scenario in Scenario.Known)
            Console.Write(HelpColumns.Row(scenario.Name, 21, scenario.Description));
        return 0;
    }

    private static int WrongUsage(string argument, string value)
    {
        Console.Error.WriteLine(
            $"kv sim: '{$"{argument} {value}".TrimEnd()}' is not understood; nothing was run. kv sim --help has the options.");
        return 2;
    }
}
