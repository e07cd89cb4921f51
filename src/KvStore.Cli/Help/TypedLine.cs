using System.CommandLine;

namespace KvStore.Cli.Help;

/// <summary>Keeps the parser's conveniences from giving a command line another meaning than the user has typed.</summary>
internal static class TypedLine
{
    /// <summary>By default, the parser replaces @NAME with a file's contents, and splits -abc into three options.</summary>
    public static ParserConfiguration Literally => new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false };
}
