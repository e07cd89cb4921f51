namespace KvStore.Cli;

/// <summary>
/// Ends a command with an exit code and a message that says what happened, whether anything changed, and what to do.
/// </summary>
internal sealed class CliException(int exitCode, string message) : Exception(message)
{
    public int ExitCode { get; } = exitCode;

    /// <summary>Whether a node has answered in a way that a repetition would not change, whatever the exit code.</summary>
    public bool IsPermanent { get; init; }
}
