using System.Text;

namespace KvStore.Transfer.Formats;

/// <summary>Reads the rows of a file in any format. An invalid row is skipped and reported to the diagnostics.</summary>
internal abstract class RowReader : IDisposable
{
    public const string TableAdvice = "For the items of a DynamoDB table, add --table.";

    private const int StartCharacters = 64 * 1024;

    /// <summary>Whether the start of the next row is unknown, as after a row that was too long.</summary>
    protected abstract bool IsOverrun { get; }

    /// <summary>The position of the row being read.</summary>
    protected long Line { get; set; }

    /// <param name="file">A seekable stream, which is left open.</param>
    /// <param name="options">The user's format options.</param>
    /// <param name="now">The base time for TTLs, in Unix milliseconds.</param>
    /// <param name="diagnostics">Receives errors and notes.</param>
    public static IEnumerable<FileRow> Read(Stream file, InputOptions options, long now, ReadDiagnostics diagnostics) =>
        options.Format == RowFormat.Rdb || (options is { Format: null, Header: null } && RdbRows.IsRdb(file))
            ? RdbRows.Read(file, diagnostics)
            : ReadText(file, options, now, diagnostics);

    public abstract void Dispose();

    /// <summary>The next row that is not blank; null at the end.</summary>
    /// <exception cref="BadRowException">It cannot be read.</exception>
    protected abstract FileRow? Next(long now);

    private static IEnumerable<FileRow> ReadText(Stream file, InputOptions options, long now, ReadDiagnostics diagnostics)
    {
        using var reader = Open(file, options, diagnostics);
        if (reader is null) yield break;
        var rows = reader.Rows(now, diagnostics);
        var readable = diagnostics.SkipsRefused ? SkippedRows.RefuseNeighbors(rows) : rows.OfType<FileRow>();
        foreach (var row in readable) yield return row;
    }

    private static RowReader? Open(Stream file, InputOptions options, ReadDiagnostics diagnostics)
    {
        try
        {
            var encoding = TextEncodings.Of(file, options.Encoding);
            using var text = new BoundedText(file, encoding);
            var part = new char[Math.Min(StartCharacters, file.Length)];
            var start = new string(part, 0, text.Read(part, 0, part.Length));
            if (options.Header is null && ForeignStart.ProblemOf(start) is { } foreign) throw new BadRowException(foreign);
            var isJson = options.Header is null && start.AsSpan().TrimStart() is [] or ['{' or '[', ..];
            if ((options.Format ?? (isJson ? RowFormat.Jsonl : RowFormat.Csv)) == RowFormat.Csv)
                return new CsvRowReader(CsvLayout.Of(start, options, diagnostics), new BoundedText(file, encoding));
            var layout = JsonLayouts.Of(start);
            if (layout != JsonLayout.Lines) diagnostics.Unit = "entry";
            else if (JsonLayouts.SpansLines(start))
                throw new BadRowException(
                    "A row of JSON on several lines is not supported. Write each row on one line, or put the rows in an array. "
                    + TableAdvice);
            var columns = new Columns(options);
            var cells = new JsonCells(layout, columns, diagnostics);
            if (layout != JsonLayout.Lines) return new JsonEntryReader(TextEncodings.Open(file, encoding), layout, cells);
            return encoding is UTF8Encoding
                ? new Utf8RowReader(file, encoding, new PlainJsonRows(columns), cells)
                : new JsonRowReader(new BoundedText(file, encoding), cells);
        }
        catch (BadRowException problem)
        {
            diagnostics.Mistake(problem.Line, problem.Message);
            return null;
        }
    }

    /// <summary>Enumerates the rows, with null for each that may be skipped and whose key is unknown.</summary>
    private IEnumerable<FileRow?> Rows(long now, ReadDiagnostics diagnostics)
    {
        while (!diagnostics.IsFull && !IsOverrun)
        {
            FileRow? row = null;
            try
            {
                row = Next(now);
                if (row is null) yield break;
            }
            catch (BadRowException problem) when (problem.IsRefusal)
            {
                diagnostics.Refuse(Line, problem.Message);
                continue;
            }
            catch (BadRowException problem)
            {
                if (problem.ConcernsFile || IsOverrun) diagnostics.Mistake(Line, problem.Message);
                else diagnostics.Refuse(Line, problem.Message);
            }
            yield return row;
        }
    }
}
