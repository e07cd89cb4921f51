namespace KvStore.Benchmarks.Requests;

/// <summary>One measurement: the result of a load, and what the servers used meanwhile.</summary>
internal sealed record Sample(LoadResult Load, Usage Usage)
{
    /// <summary>NaN unless <see cref="NodeTraffic"/> has counted them.</summary>
    public double BytesBetweenNodes { get; init; } = double.NaN;

    public double Rate => Load.Operations / Load.Seconds;

    public double CpuMicroseconds => 1e6 * PerOperation(Usage.CpuSeconds);

    public double PerOperation(string counter) => Usage.Total(counter) / Load.Operations;
}
