using System.Text;
using System.Text.RegularExpressions;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Journals;

/// <summary>A table that a database's tool has saved as delimited text with a header.</summary>
internal sealed partial class SqlFile
{
    private const int HeaderWithin = 20, HeaderCharacters = 64 << 10;
    private const string Separators = ",;\t|";

    private readonly string _path;
    private readonly Encoding _encoding;
    private readonly int _headerLine;
    private readonly char _separator;
    private readonly bool _isPadded;

    /// <param name="path">The file.</param>
    /// <param name="encoding">The user's name of its encoding, or null.</param>
    /// <param name="score">Counts the known columns in a possible header.</param>
    public SqlFile(string path, string? encoding, Func<List<string>, int> score)
    {
        _path = path;
        using var file = File.OpenRead(path);
        try
        {
            _encoding = TextEncodings.Of(file, encoding);
        }
        catch (BadRowException problem)
        {
            throw new TransferAbortedException($"{path}: {problem.Message}");
        }
        using var text = new BoundedText(file, _encoding);
        var start = new char[HeaderCharacters];
        var lines = new string(start, 0, text.Read(start, 0, start.Length)).Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        (_headerLine, _separator, Header) = lines.Take(HeaderWithin)
            .SelectMany((line, index) => Separators.Select(separator => (index + 1, separator, Cells: Split(line, separator))))
            .MaxBy(candidate => score(candidate.Cells));
        if (score(Header) < 2) throw new TransferAbortedException($"{path} has no header. Save it with its column names.");
        _isPadded = lines[_headerLine - 1].TrimEnd().Split(_separator).Any(name => name != name.Trim());
    }

    public List<string> Header { get; }

    /// <summary>Whether its cells can have another syntax than <see cref="CellSyntax.Quoted"/>.</summary>
    public bool HasUnknownSyntax => _separator == '\t' && !_isPadded;

    /// <summary>Passes the header and each later line to an action.</summary>
    public void ReadLines(Action<string> onLine)
    {
        using var file = File.OpenRead(_path);
        using var text = new BoundedText(file, _encoding);
        var number = 1L;
        try
        {
            for (; text.ReadLine() is { } line; number++)
            {
                text.BeginRow();
                if (number >= _headerLine) onLine(line);
            }
        }
        catch (BadRowException problem)
        {
            throw new TransferAbortedException($"{_path}, line {number}: {problem.Message}");
        }
    }

    /// <summary>Passes each row to an action, and adds the line to any error.</summary>
    public void Read(CellSyntax syntax, Action<List<string>> onRow)
    {
        using var file = File.OpenRead(_path);
        using var text = new BoundedText(file, _encoding);
        for (var skipped = 0; skipped < _headerLine; skipped++) text.ReadLine();
        using var rows = new CsvSplitter(text, _separator, _isPadded, hasQuotes: syntax == CellSyntax.Quoted);
        var line = _headerLine + 1;
        var width = Header.FindLastIndex(name => name.Length > 0) + 1;
        try
        {
            for (; rows.Next() is { } cells; line = _headerLine + rows.LinesRead + 1)
            {
                text.BeginRow();
                if (rows.HasOpenQuote) throw new BadRowException("A quote is not closed.");
                if (cells.TrueForAll(Decoration().IsMatch) || cells.SequenceEqual(Header)) continue;
                if (cells.Count < width || cells.Count > Header.Count || cells.Skip(width).Any(cell => cell.Length > 0))
                    throw new BadRowException(
                        $"The row has {cells.Count} cells, and the header {width}. Save the file with quotes, or with tabs.");
                onRow(syntax == CellSyntax.Escaped ? cells.ConvertAll(BackslashEscapes.Decode) : cells);
            }
        }
        catch (Exception problem) when (problem is BadRowException or TransferAbortedException)
        {
            throw new TransferAbortedException($"{_path}, line {line}: {problem.Message}");
        }
    }

    private static List<string> Split(string line, char separator)
    {
        using var row = new CsvSplitter(new StringReader(line), separator, trims: true);
        return row.Next() ?? [];
    }

    /// <summary>An empty cell, the rule under a header, or the count that psql and sqlcmd print last.</summary>
    [GeneratedRegex(@"\A([-+\s\x1a]*|\([0-9]+ rows?( affected)?\)\s*)\z")]
    private static partial Regex Decoration();
}
