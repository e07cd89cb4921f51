using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace KvStore.Transfer.Formats;

/// <summary>Serializes rows as UTF-8.</summary>
/// <param name="format">The output format.</param>
/// <param name="isPlain">Whether CSV is written without the escaping for spreadsheets.</param>
/// <param name="isStream">Whether rows have a <see cref="StreamMark"/>.</param>
internal sealed class RowWriter(RowFormat format, bool isPlain, bool isStream) : IRowWriter
{
    public static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The characters that require quoting, including every separator that a spreadsheet may be set to use.</summary>
    private static readonly SearchValues<char> Quoted = SearchValues.Create("\",;|\t\r\n ");

    private readonly Column[] _columns =
        [.. Enum.GetValues<Column>().Where(column => column < Column.Export || (column == Column.Export && isStream))];

    /// <summary>Whether a cell was written that a spreadsheet would truncate.</summary>
    public bool HasLongCell { get; private set; }

    /// <summary>Text formats have none.</summary>
    public ulong Checksum { get; set; }

    private bool IsForSpreadsheet => format == RowFormat.Csv && !isPlain;

    /// <summary>Writes the CSV header. Excel needs a byte order mark to recognize UTF-8.</summary>
    public void WriteHeader(IBufferWriter<byte> output)
    {
        if (IsForSpreadsheet) output.Write(Encoding.UTF8.Preamble);
        if (format == RowFormat.Csv) WriteCsv(output, _columns.Select(Columns.NameOf));
    }

    /// <summary>
    /// Keeps an export without keys from being an empty file, which would look like the output of a failed command.
    /// </summary>
    public void WriteEnd(IBufferWriter<byte> output, bool hasRows)
    {
        if (!hasRows && format == RowFormat.Jsonl) output.Write("\n"u8);
    }

    public void EndKey(IBufferWriter<byte> output)
    {
        // Each row is written at once.
    }

    public void Write(IBufferWriter<byte> output, FileRow row)
    {
        var cells = RowCells.Of(row, IsForSpreadsheet);
        HasLongCell |= IsForSpreadsheet && cells[Column.Value]!.Length > SpreadsheetText.MaxCell;
        if (format == RowFormat.Csv)
        {
            WriteCsv(output, _columns.Select(column => cells[column] ?? ""));
            return;
        }
        using (var json = new Utf8JsonWriter(output, Readable))
        {
            json.WriteStartObject();
            foreach (var column in _columns)
            {
                if (cells[column] is not { } text) continue;
                if (column == Column.Sibling) json.WriteNumber(Columns.NameOf(column), row.Sibling);
                else if (column == Column.Value && row.Members.Count > 0) WriteMembers(json, text);
                else json.WriteString(Columns.NameOf(column), text);
            }
            json.WriteEndObject();
        }
        output.Write("\n"u8);
    }

    private static void WriteMembers(Utf8JsonWriter json, string members)
    {
        json.WritePropertyName(Columns.NameOf(Column.Value));
        json.WriteRawValue(members, skipInputValidation: true);
    }

    private static void WriteCsv(IBufferWriter<byte> output, IEnumerable<string> cells)
    {
        var written = cells.Select(
            cell => cell.AsSpan().ContainsAny(Quoted) ? $"\"{cell.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : cell);
        Encoding.UTF8.GetBytes(string.Join(',', written), output);
        output.Write("\r\n"u8);
    }
}
