using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace KvStore.Node.Settings;

/// <summary>A forward-only position in HOCON text. Owned by one <see cref="HoconReader"/>.</summary>
/// <param name="text">The text.</param>
/// <param name="name">The file name for error messages, or null if the text is not from a file.</param>
internal sealed class HoconCursor(string text, string? name)
{
    /// <summary>
    /// The characters forbidden in unquoted text. HOCON also forbids '+', but Akka.NET users write it in nested type names.
    /// </summary>
    private const string Reserved = "$\"{}[]:=,#`^?!@*&\\";

    private const string Quotes = "\"\"\"";

    private int _index;

    public int Line { get; private set; } = 1;

    public bool AtEnd => _index >= text.Length;

    public char Current => AtEnd ? '\0' : text[_index];

    /// <summary>Whether the cursor is at the end of a line or the start of a comment.</summary>
    public bool AtLineEnd => AtEnd || Current is '\n' or '#' || Sees("//");

    /// <summary>Whether a comment begins here that could as well be the rest of a word.</summary>
    public bool AtAmbiguousComment => (Sees("#") && !Sees("# ")) || (Sees("//") && !Sees("// "));

    public bool AtReserved => Reserved.Contains(Current);

    private bool AtBlank => !AtEnd && Current != '\n' && (char.IsWhiteSpace(Current) || Current == '\uFEFF');

    /// <summary>Returns whether the previous non-whitespace character is the expected one.</summary>
    public bool IsPast(char expected) => text.AsSpan(0, _index).TrimEnd() is [.., var last] && last == expected;

    public bool Sees(string expected) => string.CompareOrdinal(text, _index, expected, 0, expected.Length) == 0;

    /// <summary>Consumes the expected text if it is at the cursor, and returns whether it was.</summary>
    public bool Take(string expected)
    {
        if (!Sees(expected)) return false;
        for (var i = 0; i < expected.Length; i++) Take();
        return true;
    }

    /// <summary>Consumes and returns a match at the cursor (<c>\G</c>), or returns null.</summary>
    public string? TakeMatch(Regex expected) =>
        expected.Match(text, _index) is { Success: true } match && Take(match.Value) ? match.Value : null;

    public char Take()
    {
        if (AtEnd) return '\0';
        if (text[_index] == '\n') Line++;
        return text[_index++];
    }

    public string TakeWhile(Func<bool> predicate)
    {
        var start = _index;
        while (!AtEnd && predicate()) Take();
        return text[start.._index];
    }

    public string TakeBlanks() => TakeWhile(() => AtBlank);

    /// <summary>Consumes unquoted text, up to the next whitespace or reserved character.</summary>
    public string TakeUnquoted(bool isKey)
    {
        var taken = TakeWhile(() => !AtBlank && !AtLineEnd && !AtReserved && !(isKey && (Current == '.' || Sees("+="))));
        if (taken.Contains('\0', StringComparison.Ordinal))
            throw Error("the text has zero bytes, like UTF-16 without a byte order mark. Save the file as UTF-8", Line);
        return Readable(taken, Line);
    }

    /// <summary>Consumes the quoted string at the cursor.</summary>
    public string TakeQuoted()
    {
        var line = Line;
        var isRaw = Take(Quotes);
        if (!isRaw) Take();
        var text = new StringBuilder();
        while (!Take(isRaw ? Quotes : "\""))
        {
            if (AtEnd || (!isRaw && Current == '\n')) throw Error($"this {(isRaw ? Quotes : '"')} is never closed", line);
            text.Append(!isRaw && Current == '\\' ? TakeEscape() : Take());
        }
        if (isRaw) text.Append(TakeWhile(() => Current == '"')); // quotes before the last three belong to the text
        return Readable(text.ToString(), line);
    }

    /// <summary>
    /// Rejects undecodable text. Comments may be in any encoding, but values may not: a password would silently change.
    /// </summary>
    private string Readable(string taken, int line) => taken.Contains(SettingsText.Unreadable, StringComparison.Ordinal)
        ? throw Error($"'{taken}' is not UTF-8. Save the file as UTF-8", line) : taken;

    private char TakeEscape()
    {
        Take();
        var escape = Take();
        if (escape != 'u')
        {
            var known = "\"\\/bfnrt".IndexOf(escape, StringComparison.Ordinal);
            return known >= 0
                ? "\"\\/\b\f\n\r\t"[known]
                : throw Error($"'\\{escape}' has no meaning in quotes. Write a backslash as \\\\");
        }
        var digits = string.Concat(Take(), Take(), Take(), Take());
        return ushort.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code)
            ? (char)code : throw Error($"'\\u{digits}' is not a character. \\u needs four hexadecimal digits");
    }

    /// <summary>Skips whitespace, comments and line breaks. Returns whether it passed a line break or reached the end.</summary>
    public bool SkipLines()
    {
        var line = Line;
        while (true)
        {
            TakeBlanks();
            if (AtEnd || !AtLineEnd) return AtEnd || Line > line;
            TakeWhile(() => Current != '\n');
            Take();
        }
    }

    public FormatException Error(string problem, int? line = null) =>
        new(name is null ? problem : $"{name}:{line ?? Line}: {problem}");
}
