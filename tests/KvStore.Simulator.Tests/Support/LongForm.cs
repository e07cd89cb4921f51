using System.Globalization;

namespace KvStore.Simulator.Tests;

/// <summary>The seeds of <c>./kv test --long</c>, which sets KV_TEST_SEED to a new number for each run.</summary>
internal static class LongForm
{
    public static bool IsOn => TestLength.IsLong;

    public static int FirstSeed { get; } =
        int.Parse(Environment.GetEnvironmentVariable("KV_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);

    /// <summary>The command that repeats this run, for tests that are not scenarios of <c>kv sim</c>.</summary>
    public static string Replay { get; } = $"./kv test --long --seed {FirstSeed} KvStore.Simulator.Tests";

    public static IEnumerable<int> Seeds(int count) => Enumerable.Range(FirstSeed, count);
}
