namespace KvStore.Benchmarks.Moves;

/// <summary>The figures of one period of a <see cref="MoveRun"/>.</summary>
/// <param name="Writes">Null without a load.</param>
/// <param name="NodeSeconds">The processor time of each running node, by its number.</param>
/// <param name="LoadSeconds">The processor time of the benchmark itself.</param>
/// <param name="Busy">The share of the machine's processor time that was used.</param>
internal sealed record MovePeriod(
    string Name, double Seconds, WriteLoad.Result? Writes, IReadOnlyDictionary<int, double> NodeSeconds, double LoadSeconds,
    double Busy)
{
    /// <summary>In milliseconds; NaN without a load.</summary>
    public double P99 => Writes is { Latencies.Count: > 0 } ? Writes.P99 : double.NaN;
}
