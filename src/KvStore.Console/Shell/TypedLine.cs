using System.Text;

namespace Petabridge.Cmd.Shell;

/// <summary>
/// Splits and joins typed lines. Whitespace separates words, double quotes keep whitespace within a word, and a backslash escapes
/// a following quote, backslash, angle bracket or space. Before any other character it stays, as in a Windows path. Pure.
/// </summary>
internal static class TypedLine
{
    /// <summary>Returns the words, or null if a quote is not closed or the line ends with a backslash.</summary>
    public static string[]? Split(string line)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        var isInWord = false;
        var isQuoted = false;
        for (var i = 0; i < line.Length; i++)
        {
            var letter = line[i];
            if (letter == '\\')
            {
                if (++i == line.Length) return null;
                if (!IsSpecial(line[i])) word.Append(letter);
                word.Append(line[i]);
                isInWord = true;
            }
            else if (letter == '"')
            {
                isQuoted = !isQuoted;
                isInWord = true;
            }
            else if (isQuoted || !char.IsWhiteSpace(letter))
            {
                word.Append(letter);
                isInWord = true;
            }
            else if (isInWord)
            {
                words.Add(word.ToString());
                word.Clear();
                isInWord = false;
            }
        }
        if (isInWord) words.Add(word.ToString());
        return isQuoted ? null : [.. words];
    }

    /// <summary>Returns a line that splits into the given words.</summary>
    public static string Join(IEnumerable<string> words) => string.Join(' ', words.Select(Quoted));

    private static bool IsSpecial(char letter) => char.IsWhiteSpace(letter) || letter is '"' or '\\' or '>';

    private static string Quoted(string word) =>
        word.Length > 0 && !word.Any(IsSpecial)
            ? word
            : $"\"{word.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
