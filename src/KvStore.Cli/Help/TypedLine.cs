using System.CommandLine;

namespace KvStore.Cli.Help;

/// <summary>Keeps the parser's conveniences from giving a command line another meaning than the user has typed.</summary>
internal static class TypedLine
{
    /// <summary>By default, the parser replaces @NAME with a file's contents, and splits -abc into three options.</summary>
    public static ParserConfiguration Literally => new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false };

    /// <summary>Describes an argument that is probably not what the user has meant, or returns null.</summary>
    public static string? MistakeIn(ParseResult parsed)
    {
        // The runtime has replaced invalid bytes with this character, so different keys would become one.
        var hasLostBytes = parsed.Tokens.Any(token => token.Value.Contains('\uFFFD', StringComparison.Ordinal));
        if (hasLostBytes) return "an argument is not valid UTF-8. Give such a key with --hex, and such a value on stdin.";
        return null;
    }
}
