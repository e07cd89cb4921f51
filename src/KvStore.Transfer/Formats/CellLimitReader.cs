namespace KvStore.Transfer.Formats;

/// <summary>
/// Passes a CSV text to the parser, and stops at a row with too many cells. The parser would allocate memory for all of them
/// before it returns the row. The text stays open. Not thread-safe.
/// </summary>
/// <param name="text">The text, positioned at a row.</param>
/// <param name="separator">The cell separator.</param>
/// <param name="trims">Whether spaces may precede the quote that opens a cell.</param>
/// <param name="hasQuotes">Whether cells can be quoted.</param>
internal sealed class CellLimitReader(TextReader text, char separator, bool trims, bool hasQuotes) : TextReader
{
    /// <summary>Four times the columns of a spreadsheet.</summary>
    public const int MaxCells = 65_536;

    private Place _place = Place.CellStart;
    private int _cells = 1;

    private enum Place
    {
        CellStart,
        Unquoted,
        Quoted,
        AfterQuote,
    }

    /// <summary>Whether a row has been refused. If so, the start of the next row is unknown.</summary>
    public bool HasRefused { get; private set; }

    /// <summary>Returns the text before the excess cell first, so that the error belongs to the right row.</summary>
    public override int Read(char[] buffer, int index, int count)
    {
        if (_cells > MaxCells)
        {
            HasRefused = true;
            throw new BadRowException($"The row has more than {MaxCells:N0} cells. Check the separator and the line endings.")
            {
                ConcernsFile = true,
            };
        }
        var length = text.Read(buffer, index, count);
        for (var i = 0; i < length; i++)
        {
            Pass(buffer[index + i]);
            if (_cells > MaxCells) return i + 1;
        }
        return length;
    }

    private void Pass(char next)
    {
        if (_place == Place.Quoted)
        {
            if (next == '"') _place = Place.AfterQuote;
        }
        else if (next == separator)
        {
            _cells++;
            _place = Place.CellStart;
        }
        else if (next is '\r' or '\n')
        {
            _cells = 1;
            _place = Place.CellStart;
        }
        else if (_place != Place.Unquoted)
        {
            var opensQuote = hasQuotes && next == '"';
            var isPadding = trims && next == ' ' && _place == Place.CellStart;
            if (!isPadding) _place = opensQuote ? Place.Quoted : Place.Unquoted;
        }
    }
}
