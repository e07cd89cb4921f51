using System.CommandLine;
using System.CommandLine.Invocation;
using KvStore.Cli.Backups.Restore;
using KvStore.Cli.Commands;
using KvStore.Cli.Demo;
using KvStore.Cli.Help;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Output;
using KvStore.Cli.Shell;
using KvStore.Cli.ShellCompletion;
using KvStore.Cli.Transfer;
using KvStore.Transfer.Loading;

namespace KvStore.Cli;

/// <summary>The entry point of kv. See <see cref="ExitCode"/> for its exit codes.</summary>
internal static class Program
{
    public static async Task<int> Main(string[] args)
    {
        if (args is [Slowdowns.HelperArgument, var pid, var started]) return Slowdowns.Stall(pid, started);
        if (args is [DemoWatchdog.Argument, var demoPid, var demoStarted, var directory])
            return DemoWatchdog.Watch(demoPid, demoStarted, directory);
        using var console = OperatingSystem.IsWindows() ? new WindowsConsole() : null;
        var root = AllCommands.Create();
        if (Suggestions.AreAsked(args))
        {
            foreach (var suggestion in Suggestions.For(root, args)) Console.WriteLine(suggestion);
            return ExitCode.Done;
        }
        var ending = new FailureOutput(FailureOutput.WantsJson(args));
        try
        {
            var parsed = root.Parse(WithHelp(args), StrictParsing.Literally);
            if (StrictParsing.MistakeIn(parsed) is { } mistake)
                return ending.Say(ExitCode.Usage, UsageError.Of(parsed, mistake));
            if (parsed.Action is ParseErrorAction) return ending.Say(ExitCode.Usage, UsageError.Of(parsed));
            var invocation = new InvocationConfiguration { EnableDefaultExceptionHandler = false };
            // In the console, Ctrl-C cancels only the running command. The demo handles signals itself, to clean up.
            if (parsed.CommandResult.Command.Name is ConsoleCommand.Name or DemoCommand.Name)
                invocation.ProcessTerminationTimeout = null;
            // A foreground node or cluster needs time to finish its clients' requests before it exits.
            if (parsed.CommandResult.Command.Name is NodeCommand.Name or UpCommand.Name)
                invocation.ProcessTerminationTimeout = NodeCommand.StopsWithin;
            if (parsed.CommandResult.Command.Name is ImportCommand.Name or RestoreCommand.Name)
                invocation.ProcessTerminationTimeout = GracePeriod.StopsWithin;
            var exit = await parsed.InvokeAsync(invocation);
            return parsed.Errors.Count > 0 ? ExitCode.Usage : exit;
        }
        catch (Exception problem) when (FailureOutput.Of(problem) is not null)
        {
            var known = FailureOutput.Of(problem)!;
            return ending.Say(known.ExitCode, known.Message);
        }
    }

    /// <summary>Rewrites "kv", "kv help" and "kv help COMMAND" to use --help.</summary>
    private static string[] WithHelp(string[] args) => args switch
    {
        [] => ["--help"],
        ["help", .. var verb] => [.. verb, "--help"],
        _ => args,
    };
}
