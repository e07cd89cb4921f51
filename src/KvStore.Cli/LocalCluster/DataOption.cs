using System.CommandLine;

namespace KvStore.Cli.LocalCluster;

/// <summary>The --data DIR option, shared by all commands that use the local cluster.</summary>
internal static class DataOption
{
    private static readonly string Default = Installation.Checkout is null
        ? ".kv in the current directory"
        : ".kv in the repository";

    public static Option<string?> Create() =>
        new("--data") { Description = $"the directory of the local cluster (default: {Default})" };
}
