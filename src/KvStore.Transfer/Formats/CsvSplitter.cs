using System.Text.RegularExpressions;
using CsvHelper;

namespace KvStore.Transfer.Formats;

/// <summary>Splits the rows of a CSV text into cells. The text stays open.</summary>
internal sealed class CsvSplitter : IDisposable
{
    private readonly CellLimitReader _limited;
    private readonly CsvParserInput _input;
    private readonly CsvReader _parser;
    private readonly bool _trims;

    /// <param name="text">The text, positioned at the first row.</param>
    /// <param name="separator">The cell separator.</param>
    /// <param name="trims">Whether to trim spaces around cells.</param>
    /// <param name="hasQuotes">False if a quote is always an ordinary character.</param>
    public CsvSplitter(TextReader text, char separator, bool trims, bool hasQuotes = true)
    {
        _trims = trims;
        _limited = new CellLimitReader(text, separator, trims, hasQuotes);
        _input = new CsvParserInput(_limited, separator);
        var options = new CsvReaderOptions
        {
            Separator = _input.Separator,
            HasHeader = false,
            Mode = hasQuotes ? CsvMode.Rfc4180 : CsvMode.NoEscape,
            SkipEmptyLines = false,
            TrimWhitespace = trims,
            WhitespaceCharacters = " ",
            OnMalformedRecord = row => HasOpenQuote = !AreQuotedCellsClosed(row.RawRecord),
        };
        _parser = CsvReader.Create(_input, options, leaveOpen: true);
    }

    public int LinesRead { get; private set; }

    /// <summary>Whether a cell of the last row begins with a quote and does not end with one.</summary>
    public bool HasOpenQuote { get; private set; }

    public static BadRowException WrongCount(int columns, int cells) => new(
        $"The header has {columns} columns, and this row has {cells}. "
        + "A cell with the separator or a line break in it needs quotes.");

    /// <summary>The cells of the next row; null at the end.</summary>
    /// <exception cref="BadRowException">The row has too many cells. No further row is returned.</exception>
    public List<string>? Next()
    {
        HasOpenQuote = false;
        if (_limited.HasRefused || !_parser.Read()) return null;
        var row = _parser.RawRecord;
        var lineBreaksInCells = row.Count((byte)'\r') + row.Count((byte)'\n') - row.Count("\r\n"u8);
        LinesRead += 1 + lineBreaksInCells;
        List<string> cells = [];
        while (cells.Count < _parser.FieldCount) cells.Add(_input.Restore(_parser.GetString(cells.Count)));
        return cells;
    }

    /// <exception cref="BadRowException">The quotes of the last row are wrong.</exception>
    public void CheckQuotes()
    {
        if (HasOpenQuote)
            throw new BadRowException(
                "A cell begins with a quote, and does not end with one. Write a quote within such a cell twice.")
            {
                ConcernsFile = true,
            };
    }

    public void Dispose()
    {
        _parser.Dispose();
        _input.Dispose();
        _limited.Dispose();
    }

    /// <summary>
    /// The parser reports only the first problem of a row. That may be a quote in an unquoted cell, as in <c>5" disk</c>,
    /// which is an ordinary character here.
    /// </summary>
    private bool AreQuotedCellsClosed(string row)
    {
        var separator = $@"\u{(int)_input.Separator:X4}";
        var padding = _trims ? " *" : "";
        var quoted = $"{padding}\"([^\"]|\"\")*\"{padding}";
        var unquoted = _trims ? $" *([^ \"{separator}][^{separator}]*)?" : $"([^\"{separator}][^{separator}]*)?";
        var cell = $"({quoted}|{unquoted})";
        return Regex.IsMatch(row, $@"\A{cell}({separator}{cell})*\z", RegexOptions.NonBacktracking);
    }
}
