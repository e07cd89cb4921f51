using System.Text;

namespace KvStore.Cli.Help;

/// <summary>Formats the lists in help texts. The simulator and the benchmarks compile this file too.</summary>
internal static class HelpColumns
{
    public const int MaxWidth = 100;

    /// <summary>Returns a name and its description, which wraps within its own column, with a final line break.</summary>
    public static string Row(string name, int nameWidth, string description, int width = MaxWidth)
    {
        var row = new StringBuilder("  ").Append(name.PadRight(nameWidth));
        var indent = 2 + nameWidth;
        var lineStart = 0;
        foreach (var word in description.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var column = row.Length - lineStart;
            if (column > indent && column + 1 + word.Length > width)
            {
                lineStart = row.Append('\n').Length;
                row.Append(' ', indent);
            }
            row.Append(' ').Append(word);
        }
        return row.Append('\n').ToString();
    }
}
