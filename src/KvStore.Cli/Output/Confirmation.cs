using System.CommandLine;

namespace KvStore.Cli.Output;

/// <summary>Asks the user before a command destroys data.</summary>
internal static class Confirmation
{
    /// <summary>Whether a person runs the command. Any redirection indicates a script, which must not wait for input.</summary>
    public static bool IsAtTerminal { get; set; } =
        !Console.IsInputRedirected && !Console.IsOutputRedirected && !Console.IsErrorRedirected;

    public static Option<bool> YesOption() => new("--yes") { Description = "do not ask for confirmation on a terminal" };

    public static bool IsNeeded(ParseResult parsed, Option<bool> yes) => IsAtTerminal && !parsed.GetValue(yes);

    public static async Task<bool> IsGiven(CancellationToken cancelled)
    {
        await Console.Error.WriteAsync("To continue, type: yes\n> ", CancellationToken.None);

        // The console's own asynchronous read blocks, and ignores the token.
        var line = await Task.Run(Console.In.ReadLine, cancelled).WaitAsync(cancelled);
        return line?.Trim() == "yes";
    }

    /// <exception cref="CliException">The user has declined.</exception>
    public static async Task Require(CancellationToken cancelled)
    {
        if (!await IsGiven(cancelled))
            throw new CliException(ExitCode.Failed, "yes was not typed; nothing was changed. In a script, add --yes.");
    }
}
