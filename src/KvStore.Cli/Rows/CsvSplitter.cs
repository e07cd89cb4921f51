using System.Globalization;
using CsvHelper;
using CsvHelper.Configuration;

namespace KvStore.Cli.Rows;

/// <summary>Splits the rows of a CSV text into cells. The text stays open.</summary>
internal sealed class CsvSplitter : IDisposable
{
    /// <summary>
    /// Bounds the cost of a row, which is otherwise quadratic: CsvHelper copies the row for each cell with a stray quote.
    /// </summary>
    public const int MaxStrayCells = 64;

    private readonly TextReader _text;
    private readonly CellLimitReader _limited;
    private readonly CsvParser _parser;
    private readonly bool _hasQuotes;
    private int _strayCells;

    /// <param name="text">The text, positioned at the first row.</param>
    /// <param name="separator">The cell separator.</param>
    /// <param name="trims">Whether to trim spaces around cells.</param>
    /// <param name="hasQuotes">False if a quote is always an ordinary character.</param>
    public CsvSplitter(TextReader text, char separator, bool trims, bool hasQuotes = true)
    {
        _text = text;
        _limited = new CellLimitReader(text, separator, trims, hasQuotes);
        _hasQuotes = hasQuotes;
        var configuration = new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = $"{separator}",
            TrimOptions = trims ? TrimOptions.Trim : TrimOptions.None,
            Mode = hasQuotes ? CsvMode.RFC4180 : CsvMode.NoEscape,
            IgnoreBlankLines = false,
            BadDataFound = bad =>
            {
                _strayCells++;
                // A quote in an unquoted cell is an ordinary character, as in: 5" disk.
                HasOpenQuote |= (trims ? bad.Field.TrimStart(' ') : bad.Field).StartsWith('"');
            },
        };
        _parser = new CsvParser(_limited, configuration, leaveOpen: true);
    }

    public int LinesRead => _parser.RawRow;

    /// <summary>Whether a cell of the last row begins with a quote and does not end with one.</summary>
    public bool HasOpenQuote { get; private set; }

    /// <summary>Whether the last row exceeded <see cref="MaxStrayCells"/>. If so, its remaining cells are missing.</summary>
    public bool HasTooManyQuotes => _strayCells > MaxStrayCells;

    public static BadRowException WrongCount(int columns, int cells) => new(
        $"The header has {columns} columns, and this row has {cells}. "
        + "A cell with the separator or a line break in it needs quotes.");

    /// <summary>The cells of the next row; null at the end.</summary>
    /// <exception cref="BadRowException">The row has too many cells. No further row is returned.</exception>
    public List<string>? Next()
    {
        (_strayCells, HasOpenQuote) = (0, false);
        if (_limited.HasRefused || !_parser.Read()) return null;
        List<string> cells = [];
        while (cells.Count < _parser.Count && !HasTooManyQuotes) cells.Add(_parser[cells.Count]);
        if (!_hasQuotes) return cells;
        // At the end of a file, the parser mistakes half of a doubled quote for the closing quote.
        HasOpenQuote |= _text.Peek() < 0 && _parser.RawRecord is [.., '"', '"'] raw && raw.AsSpan().Count('"') % 2 == 1;
        return cells;
    }

    /// <exception cref="BadRowException">The quotes of the last row are wrong.</exception>
    public void CheckQuotes()
    {
        if (HasOpenQuote)
            throw new BadRowException(
                "A cell begins with a quote, and does not end with one. Write a quote within such a cell twice.");
        if (HasTooManyQuotes)
            throw new BadRowException(
                $"More than {MaxStrayCells} cells have a quote and do not begin with one. "
                + "Put such a cell in quotes, and write its own twice.");
    }

    public void Dispose()
    {
        _parser.Dispose();
        _limited.Dispose();
    }
}
