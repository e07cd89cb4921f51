using System.Globalization;

namespace KvStore.Core.Tests;

/// <summary>The seeds of a randomized test: fixed ones in every run and, in the long form, more from KV_TEST_SEED on.</summary>
internal static class Seeds
{
    private static readonly int? FirstFresh =
        int.TryParse(Environment.GetEnvironmentVariable("KV_TEST_SEED"), CultureInfo.InvariantCulture, out var n) ? n : null;

    /// <summary>Runs a test with each seed, and returns the number of runs. A failure names its seed.</summary>
    /// <param name="first">The first fixed seed.</param>
    /// <param name="count">The number of fixed seeds.</param>
    /// <param name="fresh">The number of further seeds in the long form.</param>
    /// <param name="test">The test.</param>
    public static int Run(int first, int count, int fresh, Action<int> test)
    {
        var seeds = Of(first, count, fresh);
        foreach (var seed in seeds)
        {
            if (Record.Exception(() => test(seed)) is { } failure)
                throw new InvalidOperationException($"The run with seed {seed} failed.", failure);
        }
        return seeds.Length;
    }

    public static int[] Of(int first, int count, int fresh) =>
        [.. Enumerable.Range(first, count), .. Enumerable.Range(FirstFresh ?? first + count, TestLength.IsLong ? fresh : 0)];
}
