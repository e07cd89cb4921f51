using System.CommandLine;

namespace KvStore.Cli.ShellCompletion;

/// <summary>kv completion bash|zsh: prints the tab completion script for that shell.</summary>
internal static class CompletionCommand
{
    private static readonly string[] Shells = ["bash", "zsh"];

    public static Command Create()
    {
        var shell = new Argument<string>("shell") { Description = string.Join(" or ", Shells) };
        shell.AcceptOnlyFromAmong(Shells);
        var command = new Command("completion", "Print a script that makes the Tab key complete commands and options.") { shell };
        command.SetAction(parsed =>
        {
            using var script = typeof(CompletionCommand).Assembly.GetManifestResourceStream($"kv.{parsed.GetValue(shell)}")!;
            using var output = Console.OpenStandardOutput();
            script.CopyTo(output);
            return ExitCode.Done;
        });
        return command;
    }
}
