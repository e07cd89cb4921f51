namespace KvStore.Cli.LocalCluster;

/// <summary>
/// Settings of the .NET runtime for the nodes of kv up. These nodes share one machine and seldom run for long, so they trade some
/// warm throughput for less work in the JIT compiler. kv node keeps the runtime's defaults. docs/performance.md has the figures.
/// </summary>
internal static class FastWarmUp
{
    private static readonly (string Name, string Value)[] Variables =
    [
        // Dynamic PGO compiles each hot method once more, and runs it with slow instrumentation in between.
        ("DOTNET_TieredPGO", "0"),
        // W^X remaps memory for each compiled method and each call counter.
        ("DOTNET_EnableWriteXorExecute", "0"),
    ];

    /// <summary>Adds the variables that the user has not set.</summary>
    public static void AddTo(IDictionary<string, string?> environment)
    {
        foreach (var (name, value) in Variables) environment.TryAdd(name, value);
    }
}
