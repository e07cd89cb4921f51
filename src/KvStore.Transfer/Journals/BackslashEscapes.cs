using System.Text;

namespace KvStore.Transfer.Journals;

/// <summary>The escapes of <see cref="CellSyntax.Escaped"/>.</summary>
internal static class BackslashEscapes
{
    public const string Null = @"\N";

    private const string Letters = @"\0bfnrtv", Meanings = "\\\0\b\f\n\r\t\v";

    public static bool IsEscape(char afterBackslash) => Letters.Contains(afterBackslash, StringComparison.Ordinal);

    /// <summary>Leaves <see cref="Null"/>, and any other backslash that begins no escape.</summary>
    public static string Decode(string cell)
    {
        if (!cell.Contains('\\', StringComparison.Ordinal)) return cell;
        var text = new StringBuilder(cell.Length);
        for (var i = 0; i < cell.Length; i++)
        {
            var beginsEscape = cell[i] == '\\' && i + 1 < cell.Length && IsEscape(cell[i + 1]);
            if (beginsEscape) i++;
            text.Append(beginsEscape ? Meanings[Letters.IndexOf(cell[i], StringComparison.Ordinal)] : cell[i]);
        }
        return text.ToString();
    }
}
