using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using KvStore.Cli.Commands;
using KvStore.Cli.Help;

namespace KvStore.Cli;

/// <summary>docs/reference/commands.md has every command, each with the options that it takes.</summary>
public sealed partial class CommandDocumentSpec
{
    /// <summary>Documented once, for all commands.</summary>
    private static readonly string[] OfMany = ["--json", "--node", "--data", "--help"];

    /// <summary>Documented once, for the commands that read or write a key.</summary>
    private static readonly string[] OfKeys = ["--bucket", "--hex", "--n", "--strict", "--timeout"];

    /// <summary>The commands of a checkout, which are separate programs with their own options.</summary>
    private static readonly string[] Scripts = ["install", "test", "bench", "sim", "pack"];

    [Fact]
    public void The_manual_lists_every_command_with_its_options()
    {
        var leaves = Leaves(AllCommands.Create()).Where(command => !Scripts.Contains(command.Name));
        var expected = leaves.Select(command => $"{HelpExamples.PathOf(command)}: {string.Join(' ', OptionsOf(command))}");
        Assert.Equal(expected.Order(StringComparer.Ordinal), Rows().Order(StringComparer.Ordinal));
    }

    private static IEnumerable<Command> Leaves(Command command) =>
        command.Subcommands.Count == 0 ? [command] : command.Subcommands.SelectMany(Leaves);

    private static IEnumerable<string> OptionsOf(Command command) =>
        command.Options.Select(option => option.Name).Except(OfMany).Order(StringComparer.Ordinal);

    private static IEnumerable<string> Rows() =>
        from line in File.ReadLines(Document())
        let row = Row().Match(line)
        where row.Success
        let options = Option().Matches(row.Groups["options"].Value).Select(option => option.Value)
        let all = row.Groups["options"].Value.Contains("the options of a key", StringComparison.Ordinal)
            ? options.Concat(OfKeys)
            : options
        select $"{row.Groups["name"].Value}: {string.Join(' ', all.Order(StringComparer.Ordinal))}";

    private static string Document([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "reference", "commands.md");

    /// <summary>
    /// Three columns: a command's words and then its arguments in capital letters, its options, and what it does.
    /// </summary>
    [GeneratedRegex(@"^\| `(?<name>[a-z][a-z -]*[a-z])(?: [A-Z]+| \[[A-Z]+\.\.\.\])*` \|(?<options>[^|]*)\|[^|]+\|$")]
    private static partial Regex Row();

    [GeneratedRegex("--[a-z0-9-]+")]
    private static partial Regex Option();
}
