namespace KvStore.Cli;

/// <summary>The exit codes of kv. docs/reference/commands.md has the same table.</summary>
internal static class ExitCode
{
    /// <summary>All of the work was done.</summary>
    public const int Done = 0;

    /// <summary>The operation failed or was rejected, or the cluster is unhealthy. Nothing was changed.</summary>
    public const int Failed = 1;

    /// <summary>The command line is invalid. Nothing was done.</summary>
    public const int Usage = 2;

    /// <summary>There is no cluster, or no node responds. Nothing was done.</summary>
    public const int NothingThere = 3;

    /// <summary>A change is incomplete, or may or may not have been made.</summary>
    public const int Unknown = 4;

    /// <summary>The key does not exist.</summary>
    public const int Absent = 5;
}
