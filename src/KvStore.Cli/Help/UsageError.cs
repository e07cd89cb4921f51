using System.CommandLine;
using KvStore.Core;

namespace KvStore.Cli.Help;

/// <summary>
/// Describes an invalid command line in a few sentences. System.CommandLine would add the whole help, which pushes the error off
/// the screen.
/// </summary>
internal static class UsageError
{
    private const int MaxSuggestions = 3;

    /// <summary>The names that other tools have for our commands. Spelling alone would not lead from "set" to "put".</summary>
    private static readonly Dictionary<string, string> Synonyms = new()
    {
        ["set"] = "put",
        ["del"] = "delete",
        ["rm"] = "delete",
        ["incr"] = "increment",
        ["start"] = "up",
        ["stop"] = "down",
        ["info"] = "status",
        ["health"] = "status",
        ["members"] = "ring",
        ["shell"] = "console",
        ["tail"] = "logs",
        ["ls"] = "list",
    };

    public static string Of(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var problem = UnknownName(command, parsed) ?? MissingCommand(command, parsed)
            ?? string.Join(' ', parsed.Errors.Select(error => error.Message));
        return Of(parsed, problem);
    }

    public static string Of(ParseResult parsed, string problem)
    {
        var command = parsed.CommandResult.Command;
        var help = command == parsed.RootCommandResult.Command ? "--help" : $"{HelpExamples.PathOf(command)} --help";
        return $"{problem} Nothing was done. See {Installation.Kv} {help}.";
    }

    public static string UnknownOption(Command command, string word)
    {
        var option = word.Split('=')[0];
        return $"there is no option '{option}'.{Suggestion(option, command.Options)}";
    }

    /// <summary>Describes the first word that is not understood, if it should have been a command or an option.</summary>
    private static string? UnknownName(Command command, ParseResult parsed)
    {
        if (parsed.UnmatchedTokens is not [var word, ..]) return null;
        if (word.StartsWith("--", StringComparison.Ordinal)) return UnknownOption(command, word);
        return command.Subcommands.Count == 0 ? null : $"there is no command '{word}'.{Suggestion(word, command.Subcommands)}";
    }

    private static string? MissingCommand(Command command, ParseResult parsed)
    {
        var isGroup = command is { Action: null, Subcommands.Count: > 0 } && command != parsed.RootCommandResult.Command;
        return isGroup ? $"{command.Name} needs a command: {Alternatives(NamesOf(command.Subcommands))}." : null;
    }

    private static string Suggestion(string word, IEnumerable<Symbol> known)
    {
        var meant = Meant(word.ToLowerInvariant(), NamesOf(known));
        return meant.Count == 0 ? "" : $" Did you mean {Alternatives(meant)}?";
    }

    private static List<string> Meant(string word, List<string> names)
    {
        if (Synonyms.TryGetValue(word, out var synonym) && names.Contains(synonym)) return [synonym];
        // Two edits turn almost any short word into another.
        var maxDistance = word.TrimStart('-').Length < 4 ? 1 : 2;
        var similar =
            from name in names
            let distance = EditDistance.Between(word, name)
            where distance <= maxDistance
            orderby distance
            select name;
        return [.. similar.Take(MaxSuggestions)];
    }

    private static List<string> NamesOf(IEnumerable<Symbol> symbols) =>
        [.. symbols.Where(symbol => !symbol.Hidden).Select(symbol => symbol.Name)];

    private static string Alternatives(List<string> names) =>
        names.Count == 1 ? names[0] : $"{string.Join(", ", names.SkipLast(1))} or {names[^1]}";
}
