using System.Globalization;

namespace KvStore.Benchmarks.Load;

/// <summary>One run of <see cref="StartBenchmark"/>.</summary>
/// <param name="Command">The kv command that was measured.</param>
/// <param name="StartSeconds">The median time until all nodes were ready.</param>
/// <param name="Operations">The operations completed in each second of the load.</param>
internal sealed record StartResult(string Command, double StartSeconds, IReadOnlyList<long> Operations)
{
    public const int ColdSeconds = 25;

    public const string TableHead =
        "start, s | ratio | first 25 s, ops/s | ratio | to 0.8 of warm, s | warm, ops/s | ratio | command\n"
        + "--------:|------:|------------------:|------:|------------------:|------------:|------:|--------";

    /// <summary>Single seconds are too noisy to compare with the warm rate.</summary>
    private const int Window = 5;

    public double ColdRate => Operations.Take(ColdSeconds).Average();

    public double WarmRate => Operations.TakeLast(Operations.Count / 4).Average();

    /// <summary>The middle of the first window whose rate is at least 0.8 of the warm rate.</summary>
    public double SecondsUntilWarm => Window / 2.0
        + Enumerable.Range(0, Operations.Count).First(second => Operations.Skip(second).Take(Window).Average() >= 0.8 * WarmRate);

    public string TableLine(StartResult reference) => string.Create(CultureInfo.InvariantCulture,
        $"{StartSeconds,8:0.0} | {StartSeconds / reference.StartSeconds,5:0.00} | "
        + $"{ColdRate,17:n0} | {ColdRate / reference.ColdRate,5:0.00} | {SecondsUntilWarm,17:0} | "
        + $"{WarmRate,11:n0} | {WarmRate / reference.WarmRate,5:0.00} | {Command}");
}
