using Spectre.Console;

namespace KvStore.Cli.Output;

/// <summary>A table on a terminal; tab-separated lines with a header when piped, for cut and awk.</summary>
internal sealed class TextTable(params string[] columns)
{
    /// <summary>The terminal colours of the status words that an operator looks for.</summary>
    private static readonly Dictionary<string, string> Colours = new()
    {
        ["up"] = "green",
        ["down"] = "red",
        ["no answer"] = "red",
        ["out of reach"] = "red",
        ["damaged"] = "red",
        ["yes"] = "green",
        ["no"] = "red",
        ["joining"] = "yellow",
        ["leaving"] = "yellow",
        ["removing"] = "yellow",
        ["asks to join"] = "yellow",
        ["valid"] = "green",
        ["primary"] = "green",
        ["new primary"] = "yellow",
        ["old primary"] = "yellow",
        ["deleted"] = "grey",
    };

    /// <summary>The width of a column separator with a space on each side.</summary>
    private const int BetweenCells = 3;

    private readonly List<string[]> _rows = [];

    public void Add(params string[] cells) => _rows.Add(cells);

    public void AddValues(params object?[] values) => _rows.Add(Array.ConvertAll(values, CellOf));

    /// <summary>Returns the text of a number, a flag, a string or a list of strings. That of null is empty.</summary>
    public static string CellOf(object? value) => value switch
    {
        bool flag => flag ? "yes" : "no",
        IEnumerable<string> items => string.Join(' ', items),
        _ => $"{value}",
    };

    public void Write(TextWriter output)
    {
        if (Console.IsOutputRedirected)
        {
            foreach (var row in _rows.Prepend(columns)) output.WriteLine(string.Join('\t', row.Select(OneCell)));
            return;
        }
        if (WidthOf(columns, _rows) > AnsiConsole.Profile.Width)
        {
            WriteRecords();
            return;
        }
        var table = new Table().Border(TableBorder.Rounded);
        foreach (var column in columns) table.AddColumn(new TableColumn(Markup.Escape(column)).NoWrap());
        foreach (var row in _rows) table.AddRow([.. row.Select(Coloured)]);
        AnsiConsole.Write(table);
    }

    /// <summary>Returns the terminal width needed to show a table in full. A truncated cell could not be copied.</summary>
    public static int WidthOf(IReadOnlyList<string> columns, IReadOnlyList<string[]> rows) =>
        1
        + columns.Select((name, i) => rows.Select(row => row[i].GetCellWidth()).Append(name.GetCellWidth()).Max() + BetweenCells)
            .Sum();

    /// <summary>Prints each row as a block with one line per cell, for terminals too narrow for the table.</summary>
    private void WriteRecords()
    {
        var width = columns.Max(column => column.Length);
        foreach (var row in _rows)
        {
            foreach (var (column, cell) in columns.Zip(row).Where(pair => pair.Second.Length > 0))
            {
                AnsiConsole.Markup(Markup.Escape($"{column.PadRight(width)}  "));
                // Let the terminal wrap long values, so that they stay intact when copied.
                if (Colours.ContainsKey(cell)) AnsiConsole.MarkupLine(Coloured(cell));
                else Console.WriteLine(string.Concat(cell.Select(letter => char.IsControl(letter) ? '?' : letter)));
            }
            Console.WriteLine();
        }
    }

    /// <summary>Escapes tabs and line breaks as in C.</summary>
    private static string OneCell(string text) => text.AsSpan().IndexOfAny('\t', '\n', '\r') < 0
        ? text
        : text.Replace("\t", "\\t", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal)
            .Replace("\r", "\\r", StringComparison.Ordinal);

    private static string Coloured(string text) =>
        Colours.TryGetValue(text, out var colour) ? $"[{colour}]{Markup.Escape(text)}[/]" : Markup.Escape(text);
}
