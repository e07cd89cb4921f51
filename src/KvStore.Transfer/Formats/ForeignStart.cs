using System.Text.RegularExpressions;

namespace KvStore.Transfer.Formats;

/// <summary>Names the texts that would be taken for CSV, and refused for their columns.</summary>
internal static partial class ForeignStart
{
    [GeneratedRegex(@"\A\s*(```.*\n|(//|#).*\n|/\*[\s\S]*?\*/)(\s*(//|#).*\n)*\s*[\[{]\s*[\[{""]", RegexOptions.NonBacktracking)]
    private static partial Regex JsonAfterComment { get; }

    [GeneratedRegex(@"\A(#TS:\d+\r\n)?\*\d+\r\n\$\d+\r\n", RegexOptions.NonBacktracking)]
    private static partial Regex Commands { get; }

    public static string? ProblemOf(string start)
    {
        if (JsonAfterComment.IsMatch(start)) return "A comment or a Markdown fence precedes the JSON. Keep only the JSON.";
        if (Commands.IsMatch(start))
            return "This is an append-only file, or a file of commands. Import an RDB file, or use redis-cli --pipe.";
        return null;
    }
}
