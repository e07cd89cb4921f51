namespace KvStore.Benchmarks.Sweep;

/// <summary>One operation of the sweep, on data that has been loaded.</summary>
/// <param name="Run">Performs it once. A refusal throws <see cref="IOException"/>.</param>
internal sealed record SweepCase(string Name, Action Run)
{
    /// <summary>Restores what the operation removes. It runs before each operation, and is not measured.</summary>
    public Action? Prepare { get; init; }

    /// <summary>The name of the <see cref="RedisCases">Redis case</see> with which Valkey does the same job.</summary>
    public string Baseline { get; init; } = Name;

    /// <summary>Whether the job itself grows with the data, so that its cost may too.</summary>
    public bool IsLinear { get; init; }
}

/// <summary>An interface and a bucket.</summary>
/// <param name="CasesAt">Loads data of a size while its result is enumerated, and returns the cases on that data.</param>
internal sealed record SweepTarget(string Name, Func<int, IEnumerable<SweepCase>> CasesAt);
