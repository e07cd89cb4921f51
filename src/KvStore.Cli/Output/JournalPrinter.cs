using System.Text.Json;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Journals;

namespace KvStore.Cli.Output;

/// <summary>
/// Prints the pages of a journal's list: as a table if there is one page, and otherwise line by line. Not thread-safe.
/// </summary>
internal sealed class JournalPrinter<TRow>(OutputColumn<TRow>[] columns, bool asJson)
{
    private static readonly string Payload = ApiJson.NameOf(nameof(ShownRecord.Payload));

    private bool _hasBegun;

    public void Write(IReadOnlyList<TRow> rows, bool isLast)
    {
        var titles = Array.ConvertAll(columns, column => column.Title);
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
    private static string JsonOf(TRow row)
    {
        var payload = row is ShownRecord { Format: "json" } record ? record.Payload : null;
        var fields = Json.AsInApi(row).EnumerateObject().Select(field => $",\"{field.Name}\":"
            + (field.Name == Payload && payload is not null ? payload : JsonSerializer.Serialize(field.Value, Json.Readable)));
        return $"{{\"schema\":1{string.Concat(fields)}}}{Environment.NewLine}";
    }

    private string[] CellsOf(TRow row) => Array.ConvertAll(columns, column => column.CellOf(row));
}
