using System.CommandLine;
using System.CommandLine.Parsing;
using KvStore.Cli.Shell;

namespace KvStore.Cli.Help;

/// <summary>Keeps the parser's conveniences from giving a command line another meaning than the user has typed.</summary>
internal static class StrictParsing
{
    private const string AsArgument = "If it is meant as an argument, put it after --.";

    /// <summary>By default, the parser replaces @NAME with a file's contents, and splits -abc into three options.</summary>
    public static ParserConfiguration Literally => new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false };

    /// <summary>Describes an argument that is probably not what the user has meant, or returns null.</summary>
    public static string? MistakeIn(ParseResult parsed)
    {
        // The runtime has replaced invalid bytes with this character, so different keys would become one.
        var hasLostBytes = parsed.Tokens.Any(token => token.Value.Contains('\uFFFD', StringComparison.Ordinal));
        if (hasLostBytes) return "an argument is not valid UTF-8. Give such a key with --hex, and such a value on stdin.";

        var arguments = ArgumentsBeforeSeparator(parsed);

        // The words of a console command have options of their own.
        if (parsed.CommandResult.Command.Name == ConsoleCommand.Name) return HelpBesideArguments(parsed, arguments);
        return UnknownOption(parsed, arguments) ?? HelpBesideArguments(parsed, arguments)
            ?? ArgumentAfterSetting(parsed, arguments) ?? NumberWithComma(parsed);
    }

    private static List<Token> ArgumentsBeforeSeparator(ParseResult parsed)
    {
        var arguments = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens);
        var beforeSeparator = parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash);
        return [.. beforeSeparator.Intersect<Token>(arguments, ReferenceEqualityComparer.Instance)];
    }

    /// <summary>The parser takes a misspelled option for the next argument.</summary>
    private static string? UnknownOption(ParseResult parsed, List<Token> arguments) =>
        arguments.Find(token => token.Value is ['-', '-', var first, ..] && char.IsAsciiLetter(first)) is { } word
            ? $"{UsageError.UnknownOption(parsed.CommandResult.Command, word.Value)} {AsArgument}"
            : null;

    /// <summary>In <c>kv put KEY -h</c>, it may be a script's value, and help would pass for success.</summary>
    private static string? HelpBesideArguments(ParseResult parsed, List<Token> arguments)
    {
        var help = parsed.Tokens.FirstOrDefault(token => token is { Type: TokenType.Option, Value: "-h" or "-?" });
        var isAmbiguous = help is not null && arguments.Count > 0;
        return isAmbiguous ? $"'{help!.Value}' shows the help only without arguments. {AsArgument}" : null;
    }

    /// <summary>The parser reads <c>--sloppy off</c> as <c>--sloppy true</c> and the name "off".</summary>
    private static string? ArgumentAfterSetting(ParseResult parsed, List<Token> arguments)
    {
        var settings = OptionsOf(parsed).Where(one => one.Option.ValueType == typeof(bool?)).Select(one => one.Option.Name);
        var mistakes =
            from pair in parsed.Tokens.Zip(parsed.Tokens.Skip(1))
            where pair.First.Type == TokenType.Option && settings.Contains(pair.First.Value)
            where arguments.Contains<Token>(pair.Second, ReferenceEqualityComparer.Instance)
            select $"{pair.First.Value} must be true or false, not '{pair.Second.Value}'. Put a name before the option.";
        return mistakes.FirstOrDefault();
    }

    /// <summary>The parser drops a comma as a thousands separator, so 1,5 would be 15.</summary>
    private static string? NumberWithComma(ParseResult parsed)
    {
        var mistakes =
            from option in OptionsOf(parsed)
            where option.Option.ValueType == typeof(double) || option.Option.ValueType == typeof(double?)
            where option.Tokens.Any(token => token.Value.Contains(',', StringComparison.Ordinal))
            select $"{option.Option.Name} must be a number without a comma, such as 1.5 or 1500.";
        return mistakes.FirstOrDefault();
    }

    private static IEnumerable<OptionResult> OptionsOf(ParseResult parsed) =>
        parsed.CommandResult.Children.OfType<OptionResult>();
}
