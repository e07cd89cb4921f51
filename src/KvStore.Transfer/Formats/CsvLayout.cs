using System.Text.RegularExpressions;

namespace KvStore.Transfer.Formats;

/// <summary>
/// The layout of a CSV file, detected from its header: the first line that has the required columns when split by one of the
/// separators.
/// </summary>
/// <param name="Separator">The cell separator.</param>
/// <param name="LinesAbove">The number of lines before the first row, including the header.</param>
/// <param name="Header">The column names.</param>
/// <param name="IsSpaced">Whether the header has a space after each separator.</param>
internal sealed partial record CsvLayout(char Separator, int LinesAbove, IReadOnlyList<string> Header, bool IsSpaced)
{
    private const int HeaderWithin = 20;
    private const string Separators = ",;\t|";

    /// <summary>In a file of keys, the meaning of each column, or null if it is ignored.</summary>
    public IReadOnlyList<Column?> Meanings { get; private init; } = [];

    /// <summary>Detects the layout of a file of keys.</summary>
    /// <param name="start">The beginning of the file.</param>
    /// <param name="options">The user's format options.</param>
    /// <param name="diagnostics">Receives notes.</param>
    /// <exception cref="BadRowException">There is no usable header.</exception>
    public static CsvLayout Of(string start, InputOptions options, ReadDiagnostics diagnostics)
    {
        var columns = new Columns(options);
        var required = columns.Required.Select(column => ReadDiagnostics.Quote(columns.Expected(column)));
        var layout = Find(
            start, options, diagnostics, header => columns.Required.All(column => header.Select(columns.Find).Contains(column)),
            $"the columns {string.Join(" and ", required)}",
            "Name its columns with --key-column and --value-column, or give --header key,value if it has no header. "
            + RowReader.TableAdvice);
        layout = layout with { Meanings = [.. layout.Header.Select(columns.Find)] };
        if (layout.Meanings.OfType<Column>().GroupBy(column => column).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new BadRowException(
                $"The header has the column {ReadDiagnostics.Quote(columns.Expected(twice.Key))} twice. Keep one.");
        foreach (var name in layout.Header.Where(name => name.Length > 0 && columns.Find(name) is null))
            diagnostics.Note($"The column {ReadDiagnostics.Quote(name)} is ignored.");
        return layout;
    }

    /// <summary>Finds the first header that <paramref name="isHeader"/> accepts. The two texts are parts of the error.</summary>
    /// <exception cref="BadRowException">There is none.</exception>
    public static CsvLayout Find(
        string start, InputOptions options, ReadDiagnostics diagnostics, Func<IReadOnlyList<string>, bool> isHeader,
        string wanted, string advice)
    {
        var lines = start.Split(["\r\n", "\n", "\r"], StringSplitOptions.None).Take(HeaderWithin).ToList();
        var declared = SeparatorLine().Match(lines[0]);
        var above = declared.Success ? 1 : 0;
        var separators = options.Separator is { } asked ? $"{asked}" : declared.Success ? declared.Groups[1].Value : Separators;
        var filled = lines.Index().Skip(above).Where(line => !string.IsNullOrWhiteSpace(line.Item))
            .DefaultIfEmpty((Index: above, Item: "")).ToList();
        var candidates = options.Header is { } names
            ? [Laid(SeparatorOf(filled[0].Item, separators, names.Count), above, names, "")]
            : filled.SelectMany(
                line => separators.Select(separator => Laid(separator, line.Index + 1, Split(line.Item, separator), line.Item)));
        var layout = candidates.FirstOrDefault(candidate => isHeader(candidate.Header));
        // A name with invalid bytes matches no column, so the header would seem to be missing or to lack that column.
        foreach (var (index, line) in filled.Where(line => layout is null || line.Index + 1 == layout.LinesAbove))
        {
            if (!TextEncodings.IsValid(line)) throw new BadRowException(TextEncodings.InvalidBytes) { Line = index + 1 };
        }
        if (layout is null)
            throw new BadRowException(
                $"No header has {wanted}. The file begins with {ReadDiagnostics.Quote(filled[0].Item)}. {advice}");
        if (filled[0].Index + 1 < layout.LinesAbove)
            diagnostics.Note($"The header is in line {layout.LinesAbove}. The lines above it are ignored.");
        if (layout.IsSpaced) diagnostics.Note("The header has a space after each separator, so spaces around cells are dropped.");
        return layout;

        static CsvLayout Laid(char separator, int linesAbove, IReadOnlyList<string> header, string line) => new(
            separator, linesAbove, header,
            line.Split(separator)[1..] is { Length: > 0 } others && others.All(cell => cell.StartsWith(' ')));
    }

    private static char SeparatorOf(string row, string separators, int cells) =>
        separators.Where(separator => Split(row, separator).Count == cells).ToList() switch
        {
            [] => separators[0],
            [var only] => only,
            _ => throw new BadRowException(
                $"More than one separator fits {ReadDiagnostics.Quote(row)}. Name it with --separator."),
        };

    private static List<string> Split(string line, char separator)
    {
        using var rows = new CsvSplitter(new StringReader(line), separator, trims: true);
        return rows.Next() ?? [];
    }

    [GeneratedRegex("""\A"?sep=([^" ])[",;\s]*\z""", RegexOptions.IgnoreCase)]
    private static partial Regex SeparatorLine();
}
