using System.Text.RegularExpressions;

namespace KvStore.Transfer.Formats;

/// <summary>
/// Decides which text must be escaped so that a spreadsheet does not convert it. Conversions depend on the program and locale, so
/// the rule is an allowlist.
/// </summary>
internal static partial class SpreadsheetText
{
    /// <summary>The length at which Excel truncates a cell.</summary>
    public const int MaxCell = 32_767;

    /// <summary>Boolean literals in common spreadsheet locales, and words that some spreadsheets parse as numbers.</summary>
    private static readonly HashSet<string> Words = new(StringComparer.OrdinalIgnoreCase)
    {
        "true", "false", "wahr", "falsch", "vrai", "faux", "verdadero", "verdadeiro", "vero", "falso", "waar", "onwaar", "sant",
        "falskt", "sand", "falsk", "sann", "usann", "tosi", "epätosi", "prawda", "fałsz", "pravda", "nepravda", "igaz", "hamis",
        "doğru", "yanlış", "истина", "ложь", "inf", "infinity", "nan",
    };

    public static bool NeedsApostrophe(string text) =>
        text.Length > 0 && (!Safe().IsMatch(text) || Words.Contains(text.TrimEnd()));

    /// <summary>Returns whether a leading apostrophe is not enough to protect the text.</summary>
    public static bool NeedsBase64(string text) => Unguardable().IsMatch(text);

    /// <summary>
    /// Matches JSON, words without digits, and names such as user:17. Excludes "SEPT2" (a date) and "R 100" (currency).
    /// </summary>
    [GeneratedRegex(@"\A(?:[{\[]|\p{L}+[:_@]|\p{L}\P{N}*\z)")]
    private static partial Regex Safe();

    /// <summary>
    /// Matches text that an apostrophe cannot protect. Only some spreadsheets drop a leading apostrophe, so the text's own would
    /// be ambiguous. A spreadsheet that expects another separator ignores the quotes and starts a cell inside the text. All
    /// spreadsheets alter carriage returns.
    /// </summary>
    [GeneratedRegex("""\A'|[;\t\n][ "]*[=+\-@]|\r""")]
    private static partial Regex Unguardable();
}
