using System.Text.RegularExpressions;

namespace KvStore.Cli.Rows;

/// <summary>Which texts a spreadsheet leaves as they are. What it converts depends on the program and its language, so the rule lists what is safe.</summary>
internal static partial class SpreadsheetText
{
    /// <summary>Excel cuts what is longer.</summary>
    public const int MaxCell = 32_767;

    /// <summary>Truth values in the common languages of spreadsheets, and what some take for numbers.</summary>
    private static readonly HashSet<string> Words = new(StringComparer.OrdinalIgnoreCase)
    {
        "true", "false", "wahr", "falsch", "vrai", "faux", "verdadero", "verdadeiro", "vero", "falso", "waar", "onwaar", "sant", "falskt", "sand", "falsk",
        "sann", "usann", "tosi", "epätosi", "prawda", "fałsz", "pravda", "nepravda", "igaz", "hamis", "doğru", "yanlış", "истина", "ложь",
        "inf", "infinity", "nan",
    };

    public static bool NeedsApostrophe(string text) => text.Length > 0 && (!Safe().IsMatch(text) || Words.Contains(text.TrimEnd()));

    /// <summary>Whether an apostrophe is not enough.</summary>
    public static bool NeedsBase64(string text) => Unguardable().IsMatch(text);

    /// <summary>JSON, words without a digit, and names such as user:17. "SEPT2" is a date, and "R 100" is money.</summary>
    [GeneratedRegex(@"\A(?:[{\[]|\p{L}+[:_@]|\p{L}\P{N}*\z)")]
    private static partial Regex Safe();

    /// <summary>
    /// Some spreadsheets drop a first apostrophe and some keep it, so a text's own could not be told from ours. One that expects another separator ignores
    /// our quotes, and begins a cell within the text. All change a carriage return.
    /// </summary>
    [GeneratedRegex("""\A'|[;\t\n][ "]*[=+\-@]|\r""")]
    private static partial Regex Unguardable();
}
