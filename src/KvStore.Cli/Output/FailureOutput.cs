using System.Text.RegularExpressions;
using KvStore.Transfer;

namespace KvStore.Cli.Output;

/// <summary>
/// Reports a failed command on stderr. With --json, it also prints an object on stdout, where a program expects the result.
/// </summary>
internal sealed partial class FailureOutput(bool wantsJson)
{
    /// <summary>Returns whether the arguments contain --json, even if they cannot be parsed.</summary>
    public static bool WantsJson(IEnumerable<string> arguments) =>
        arguments.TakeWhile(argument => argument != "--").Contains("--json");

    /// <returns>The exit code.</returns>
    public int Say(int exitCode, string message)
    {
        message = CredentialsInUrl().Replace(message, "$1***@");
        var outcome = exitCode == ExitCode.Unknown ? "unknown" : "refused";
        try
        {
            Console.Error.WriteLine($"kv: {message}");
            if (wantsJson) Json.Write(new { schema = 1, outcome, message, exit_code = exitCode });
        }
        catch (IOException)
        {
            // The output goes to a full disk, which may be the failure itself. Only the exit code can report it.
        }
        return exitCode;
    }

    /// <summary>Maps a failure of the environment to a <c>CliException</c>. Returns null for an unexpected exception.</summary>
    public static CliException? Of(Exception problem) => problem switch
    {
        CliException known => known,
        TransferException transfer => new CliException(ExitCodeOf(transfer.Failure), problem.Message),
        Client.KvException { IsDenial: true } => new CliException(ExitCode.Failed, problem.Message),
        OutputClosedException => new CliException(
            ExitCode.Failed, "the output is incomplete, because its reader has closed it; nothing was changed."),
        OperationCanceledException => new CliException(
            ExitCode.Unknown,
            "stopped before the reply. The request may or may not have been applied. Check before you try again."),
        // Commands resolve their paths before they change anything.
        ArgumentException { ParamName: "path" } => new CliException(
            ExitCode.Usage, "a path is empty; nothing was done. Check that the shell variables in the command are set."),
        UnauthorizedAccessException or IOException or Storage.StorageIOException => new CliException(
            ExitCode.Unknown,
            $"a file could not be read or written: {problem.Message.TrimEnd('.')}. The command may have been partly applied. "
            + "Check that the disk is not full and that this user can write there, then try again."),
        _ => null,
    };

    private static int ExitCodeOf(TransferFailure failure) => failure switch
    {
        TransferFailure.Refused => ExitCode.Failed,
        TransferFailure.WrongUsage => ExitCode.Usage,
        _ => ExitCode.Unknown,
    };

    /// <summary>An error may repeat an argument that is the URL of a Redis server, also a mistyped one.</summary>
    [GeneratedRegex(@"\b((?:redis|valkey)s?:/*)\S+@", RegexOptions.IgnoreCase)]
    private static partial Regex CredentialsInUrl();
}
