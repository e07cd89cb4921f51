using System.Globalization;

namespace KvStore.Benchmarks.Requests;

/// <summary>A quantity that the tables show for a sample.</summary>
internal sealed record Figure(string Name, string Format, Func<Sample, double> Of)
{
    public static Figure Rate { get; } = new("ops/s", "N0", sample => sample.Rate);

    public static Figure P50 { get; } = new("p50, ms", "N2", sample => sample.Load.P50);

    public static Figure P99 { get; } = new("p99, ms", "N2", sample => sample.Load.P99);

    public static Figure Cpu { get; } = new("CPU µs per operation", "N1", sample => sample.CpuMicroseconds);

    /// <summary>Shows how much of the machine the load generator takes from the servers.</summary>
    public static Figure LoadCpu { get; } =
        new("CPU µs of the load generator", "N1", sample => 1e6 * sample.PerOperation(Usage.LoadCpuSeconds));

    public static Figure Garbage { get; } =
        new("garbage, KB per operation", "N1", sample => sample.PerOperation(Usage.AllocatedBytes) / 1000);

    public static Figure Traffic { get; } =
        new("bytes between nodes per operation", "N0", sample => sample.BytesBetweenNodes / sample.Load.Operations);

    public string MedianText(Rounds rounds) => rounds.Median(Of).ToString(Format, CultureInfo.InvariantCulture);
}
