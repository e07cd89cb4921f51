using System.CommandLine;
using System.Globalization;
using KvStore.Cli.Help;

namespace KvStore.Cli.ShellCompletion;

/// <summary>
/// Handles shell completion requests: kv "[suggest:POSITION]" LINE. This is the directive of System.CommandLine and
/// dotnet-suggest. The library handles it only for a root command named after the executable, and this one is named kv.
/// </summary>
internal static class Suggestions
{
    private const string Opening = "[suggest";

    public static bool AreAsked(string[] args) => args.Length > 0 && args[0].StartsWith(Opening, StringComparison.Ordinal);

    /// <param name="root">The root command.</param>
    /// <param name="args">The directive, and the command line from its first word on.</param>
    public static IEnumerable<string> For(Command root, string[] args)
    {
        var line = args.Length > 1 ? args[^1] : "";
        var given = args[0].AsSpan(Opening.Length).Trim(":]");
        var place = int.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? Math.Min(number, line.Length)
            : line.Length;
        var begun = line[..place].Split(' ')[^1];
        return root.Parse(line, StrictParsing.Literally).GetCompletions(place).Select(found => found.InsertText ?? found.Label)
            // There are many options, so suggest them only after a hyphen.
            .Where(text => text.StartsWith(begun, StringComparison.Ordinal) && text.StartsWith('-') == begun.StartsWith('-'));
    }
}
