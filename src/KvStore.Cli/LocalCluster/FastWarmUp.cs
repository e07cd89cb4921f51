namespace KvStore.Cli.LocalCluster;

/// <summary>
/// Settings of the .NET runtime for the nodes of kv up. These nodes share one machine and seldom run for long, so they trade some
/// warm throughput for less work in the JIT compiler. kv node keeps the runtime's defaults. docs/performance.md has the figures.
/// </summary>
internal static class FastWarmUp
{
    /// <summary>The runtime reads these numbers as hexadecimal.</summary>
    private static readonly (string Name, string Value)[] Variables =
    [
        // Dynamic PGO compiles each hot method once more, and runs it with slow instrumentation in between.
        ("DOTNET_TieredPGO", "0"),
        // By default, calls are not counted until no new method has run for 100 ms, which is rare on a starting node.
        ("DOTNET_TC_CallCountingDelayMs", "0"),
        // Without that delay, the default of 30 calls would also recompile the code that runs only during the start.
        ("DOTNET_TC_CallCountThreshold", "1000"),
        // W^X remaps memory for each compiled method and each call counter.
        ("DOTNET_EnableWriteXorExecute", "0"),
        // A pool thread that spins before it sleeps takes the processor from the other nodes and their compilers.
        ("DOTNET_ThreadPool_UnfairSemaphoreSpinLimit", "0"),
    ];

    /// <summary>Adds the variables that the user has not set.</summary>
    public static void AddTo(IDictionary<string, string?> environment)
    {
        foreach (var (name, value) in Variables) environment.TryAdd(name, value);
    }
}
