namespace KvStore.Cli.LocalCluster;

/// <summary>How the nodes of kv up and of the benchmarks differ from a node that has a machine to itself.</summary>
internal static class SharedMachine
{
    /// <summary>The limit of <c>loop-threads = auto</c>.</summary>
    private const int MaxThreads = 16;

    /// <summary>
    /// Returns the setting that gives each node's event loop its share of the processors. Further threads would take turns on
    /// the same processors, and split the batches.
    /// </summary>
    public static string LoopThreadsSetting(int processors, int nodes) =>
        $"kv-store.process.loop-threads = {Math.Clamp(processors / nodes, 1, MaxThreads)}";

    /// <summary>Turns off W^X, which remaps memory for each compiled method, unless the user has set its variable.</summary>
    public static void ShortenWarmUp(IDictionary<string, string?> environment) =>
        environment.TryAdd("DOTNET_EnableWriteXorExecute", "0");
}
