namespace KvStore.Cli;

/// <summary>
/// Ends a command with an exit code and a message that says what happened, whether anything changed, and what to do.
/// </summary>
internal sealed class CliException(int exitCode, string message) : Exception(message)
{
    public int ExitCode { get; } = exitCode;
}
