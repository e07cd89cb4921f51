using System.Globalization;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Journals;

/// <summary>Parses the cells of one row, as the tools of PostgreSQL, SQL Server, MySQL and SQLite write them.</summary>
/// <param name="cells">The row.</param>
/// <param name="places">The position of each column, by its default name.</param>
/// <param name="isBase64">Whether bytes are in Base64, which cannot always be told from hexadecimal.</param>
internal readonly struct SqlCells(List<string> cells, Dictionary<string, int> places, bool isBase64)
{
    private static readonly string[] Dates = ["yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-ddTHH:mm:ss.FFFFFFFK"];

    public Key Name(string column) => SqlValues.Name(Cell(column));

    /// <summary>Returns an empty string for NULL, and for a missing column.</summary>
    public string Text(string column) => Cell(column) is var text && text is "NULL" or @"\N" or "[NULL]" or "<null>" ? "" : text;

    public long Number(string column) =>
        long.TryParse(Cell(column), NumberStyles.Integer, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Wrong(column, "a whole number in digits. A spreadsheet rounds long numbers, so save the table directly");

    public bool Flag(string column) => Cell(column).Trim().ToLowerInvariant() switch
    {
        "0" or "f" or "false" or "no" or "0x00" => false,
        "1" or "t" or "true" or "yes" or "0x01" => true,
        _ => throw Wrong(column, "0, 1, true or false"),
    };

    /// <summary>SQL Server stores the time of a snapshot as a date.</summary>
    public long Ticks(string column) => DateTimeOffset.TryParseExact(
        Cell(column).Trim(), Dates, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time.UtcTicks
        : Cell(column).Contains(':', StringComparison.Ordinal) ? throw Wrong(column, "a time such as 2026-12-31 23:59:59.123")
        : Number(column);

    public SerializedValue Value(string serializer, string bytes) =>
        new(SerializerId(serializer), Text(SqlTable.Manifest), Bytes(bytes));

    private int SerializerId(string column)
    {
        if (Text(column).Length == 0) return SerializedValue.NoSerializer;
        var id = Number(column);
        return id is > int.MinValue and <= int.MaxValue ? (int)id : throw Wrong(column, "a 32-bit number");
    }

    private byte[] Bytes(string column)
    {
        try
        {
            return isBase64 ? Convert.FromBase64String(Cell(column)) : Convert.FromHexString(Cell(column).AsSpan().Trim() switch
            {
                ['\\' or '0', 'x' or 'X', .. var digits] => digits,
                ['\\', '\\', 'x', .. var digits] => digits,
                ['x' or 'X', '\'', .. var digits, '\''] => digits,
                var digits => digits,
            });
        }
        catch (FormatException)
        {
            throw Wrong(column, isBase64 ? "Base64" : "hexadecimal bytes. Check that it was not cut off, or add --base64");
        }
    }

    private string Cell(string column)
    {
        var text = places.TryGetValue(column, out var place) ? cells[place] : "";
        TextEncodings.Check(text);
        return text;
    }

    private BadRowException Wrong(string column, string expected) =>
        new($"Column {column} has {ReadDiagnostics.Quote(Cell(column))}, and must have {expected}.");
}
