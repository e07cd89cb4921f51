using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using KvStore.Cli.Commands;
using KvStore.Cli.Help;

namespace KvStore.Cli;

/// <summary>Checks that kv accepts every command line in the documentation.</summary>
public sealed partial class DocumentedCommandsSpec
{
    private static readonly string Root = Path.GetFullPath(Path.Combine(Here(), "..", ".."));

    [Fact]
    public void The_documents_show_only_commands_that_exist()
    {
        var kv = AllCommands.Create();
        var shown = Pages().SelectMany(page => Shown(page).Select(line => (Page: Path.GetRelativePath(Root, page), Line: line)))
            .ToList();
        Assert.True(shown.Count > 80, $"{shown.Count} are too few to be all");
        var wrong = (
            from command in shown
            let parsed = kv.Parse(command.Line, StrictParsing.Literally)
            let problems = parsed.Errors.Select(error => error.Message).Append(StrictParsing.MistakeIn(parsed))
            let errors = problems.OfType<string>().Where(IsWrong).ToList()
            where errors.Count > 0
            select $"{command.Page}: kv {command.Line}: {string.Join(' ', errors)}").ToList();
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    /// <summary>
    /// The files exist only on the reader's machine, and prose may name a command without its required arguments.
    /// </summary>
    private static bool IsWrong(string error) => !error.StartsWith("File does not exist", StringComparison.Ordinal)
        && !error.StartsWith("Required ", StringComparison.Ordinal) && !error.StartsWith("Option '", StringComparison.Ordinal);

    private static IEnumerable<string> Pages() =>
        Directory.EnumerateFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Append(Path.Combine(Root, "README.md"));

    private static IEnumerable<string> Shown(string page)
    {
        var isBlock = false;
        foreach (var line in File.ReadLines(page))
        {
            if (line.StartsWith("```", StringComparison.Ordinal)) isBlock = !isBlock;
            else if (isBlock && Prompt().Match(line) is { Success: true } typed) yield return WithoutShell(typed.Groups[1].Value);
            else if (!isBlock)
                foreach (Match code in InText().Matches(line)) yield return WithoutShell(code.Groups[1].Value);
        }
    }

    /// <summary>Strips the shell syntax from a command line, and treats "kv help COMMAND" as COMMAND.</summary>
    private static string WithoutShell(string line) =>
        Help().Replace(Shell().Split(line)[0].Replace("...", "", StringComparison.Ordinal).TrimEnd(), "");

    private static string Here([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;

    /// <summary>
    /// Matches a prompt line, with or without a host name. Variables and sudo may precede the command. The first kv is the
    /// command, because a later one may be the value of an option.
    /// </summary>
    [GeneratedRegex(@"^[a-z0-9]*\$ (?:[^|#]*? )??(?:\S*/)?kv (.+)$")]
    private static partial Regex Prompt();

    [GeneratedRegex(@"`(?:\./)?kv ([^`]+)`")]
    private static partial Regex InText();

    [GeneratedRegex("^help( COMMAND)? ?")]
    private static partial Regex Help();

    [GeneratedRegex(@" +#| [|<>] ?| 2>|; |\)")]
    private static partial Regex Shell();
}
