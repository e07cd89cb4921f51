using System.Text;
using System.Text.Json;

namespace KvStore.Cli.Output;

/// <summary>
/// Prints the pages of a journal's list: as a table if there is one page, and otherwise line by line. Not thread-safe.
/// <para>Invariant: no stored control character is printed. The node has escaped those in JSON payloads.</para>
/// </summary>
internal sealed class JournalPrinter(string[] columns, bool asJson)
{
    private const string Payload = "payload";

    private bool _hasBegun;

    public void Write(List<JsonElement> rows, bool isLast)
    {
        var titles = Array.ConvertAll(columns, column => column.Replace('_', ' '));
        if (asJson) Console.Write(string.Concat(rows.Select(JsonOf)));
        else if (isLast && !_hasBegun)
        {
            var table = new TextTable(titles);
            foreach (var row in rows) table.Add(CellsOf(row));
            table.Write(Console.Out);
        }
        else
        {
            var lines = rows.Select(CellsOf).Prepend(titles).Skip(_hasBegun ? 1 : 0);
            Console.Write(string.Concat(lines.Select(cells => string.Join('\t', cells) + Environment.NewLine)));
        }
        _hasBegun = true;
    }

    /// <summary>A JSON payload is copied as text, which keeps its numbers and escapes.</summary>
    private static string JsonOf(JsonElement row)
    {
        var fields = row.EnumerateObject().Select(field => $",\"{field.Name}\":" + (field.Name == Payload && HasJson(row)
            ? row.Text(Payload)
            : JsonSerializer.Serialize(field.Value, Json.Readable)));
        return $"{{\"schema\":1{string.Concat(fields)}}}{Environment.NewLine}";
    }

    private static bool HasJson(JsonElement row) => row.Text("format") == "json";

    private static string Escaped(string text) => TerminalEscaping.Cell(Encoding.UTF8.GetBytes(text));

    private string[] CellsOf(JsonElement row) => Array.ConvertAll(columns, column => column switch
    {
        Payload when HasJson(row) => row.Text(Payload),
        Payload => (row.Text("format") == "base64" ? "base64:" : "") + Escaped(row.Text(Payload)) + (row.Is("cut") ? "..." : ""),
        "tags" => Escaped(string.Join(',', row.Items(column))),
        "purging" => row.Is(column) ? "unfinished" : "",
        _ => Escaped(row.Text(column)),
    });
}
