using System.Globalization;
using CsvHelper;
using CsvHelper.Configuration;

namespace KvStore.Cli.Rows;

/// <summary>Splits the rows of a CSV text into cells. The text stays open.</summary>
internal sealed class CsvSplitter : IDisposable
{
    /// <summary>CsvHelper copies the whole row for each cell with a stray quote. Without a bound, a row would cost the square of its length.</summary>
    public const int MaxStrayCells = 64;

    private readonly TextReader _text;
    private readonly CsvParser _parser;
    private int _strayCells;

    /// <param name="text">From the first row on.</param>
    /// <param name="separator">Between cells.</param>
    /// <param name="trims">Whether spaces around cells are dropped.</param>
    public CsvSplitter(TextReader text, char separator, bool trims)
    {
        _text = text;
        var configuration = new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = $"{separator}",
            TrimOptions = trims ? TrimOptions.Trim : TrimOptions.None,
            IgnoreBlankLines = false,
            BadDataFound = bad =>
            {
                _strayCells++;
                // A quote within a cell that does not begin with one is just a character: 5" disk.
                HasOpenQuote |= (trims ? bad.Field.TrimStart(' ') : bad.Field).StartsWith('"');
            },
        };
        _parser = new CsvParser(text, configuration, leaveOpen: true);
    }

    public int LinesRead => _parser.RawRow;

    /// <summary>Whether a cell of the last row begins with a quote and does not end with one.</summary>
    public bool HasOpenQuote { get; private set; }

    /// <summary>Whether the last row was given up after <see cref="MaxStrayCells"/>. Its later cells are missing.</summary>
    public bool HasTooManyQuotes => _strayCells > MaxStrayCells;

    /// <summary>The cells of the next row; null at the end.</summary>
    public List<string>? Next()
    {
        (_strayCells, HasOpenQuote) = (0, false);
        if (!_parser.Read()) return null;
        List<string> cells = [];
        while (cells.Count < _parser.Count && !HasTooManyQuotes) cells.Add(_parser[cells.Count]);
        // At the end of a file the parser takes half of a doubled quote for the closing one.
        HasOpenQuote |= _text.Peek() < 0 && _parser.RawRecord is [.., '"', '"'] raw && raw.AsSpan().Count('"') % 2 == 1;
        return cells;
    }

    public void Dispose() => _parser.Dispose();
}
