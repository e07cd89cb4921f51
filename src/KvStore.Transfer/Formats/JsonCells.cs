using System.Text.Json;

namespace KvStore.Transfer.Formats;

/// <summary>Parses a row in any <see cref="JsonLayout"/>. A non-string value is imported as its raw JSON text.</summary>
internal sealed class JsonCells(JsonLayout layout, Columns columns, ReadDiagnostics diagnostics)
{
    public static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, MaxDepth = 256 };

    private string Rule =>
        layout == JsonLayout.Lines ? "Each line must be one JSON object." : "Each entry must be a JSON object.";

    public static string? TextOf(JsonElement value) =>
        value.ValueKind is JsonValueKind.String or JsonValueKind.Null ? value.GetString() : value.GetRawText();

    /// <summary>Returns null for a blank row.</summary>
    /// <exception cref="BadRowException">The row cannot be read.</exception>
    public RowCells? Parse(string row)
    {
        if (string.IsNullOrWhiteSpace(row)) return null;
        TextEncodings.Check(row);
        try
        {
            // Each of several concatenated files may start with a byte order mark.
            using var json = JsonDocument.Parse(layout == JsonLayout.Map ? $"{{{row}}}" : row.TrimStart('\uFEFF'), Lenient);
            if (layout != JsonLayout.Map) return CellsOf(json.RootElement, key: null);
            var entry = json.RootElement.EnumerateObject().First();
            return CellsOf(entry.Value, entry.Name);
        }
        catch (JsonException problem)
        {
            throw new BadRowException($"The JSON is wrong or cut off at byte {problem.BytePositionInLine + 1}. {Rule}");
        }
        catch (InvalidOperationException)
        {
            throw new BadRowException(@"A \u escape is half of a surrogate pair. Write binary data in base64.");
        }
    }

    private RowCells CellsOf(JsonElement row, string? key)
    {
        if (row.ValueKind != JsonValueKind.Object) throw new BadRowException(Rule);
        var cells = new RowCells { IsDump = key is not null || DumpFields.IsDump(row), [Column.Key] = key };
        List<string>? ignored = null;
        foreach (var field in row.EnumerateObject())
        {
            if ((columns.Find(field.Name)
                ?? (cells.IsDump && !columns.Ignores(field.Name) ? DumpFields.Find(field.Name) : null)) is not { } column)
            {
                if (!cells.IsDump || !DumpFields.IsStatistic(field.Name)) (ignored ??= []).Add(field.Name);
            }
            else if (cells[column] is not null)
                throw new BadRowException($"The field {ReadDiagnostics.Quote(field.Name)} occurs twice. Keep one.");
            else cells[column] = TextOf(field.Value);
        }
        if (layout == JsonLayout.Array && cells[Column.Key] is null && cells[Column.Value] is null)
            throw new BadRowException(
                "There is neither a key nor a value. Name their fields with --key-column and --value-column. "
                + "If rdbtools wrote this, it lacks types, expiries and database numbers: import the RDB file itself. "
                + RowReader.TableAdvice);
        foreach (var name in ignored ?? []) diagnostics.Note($"The field {ReadDiagnostics.Quote(name)} is ignored.");
        if (cells.IsDump && (HasReplacement(cells[Column.Key]) || HasReplacement(cells[Column.Value])))
            diagnostics.Note(
                "Some texts have the character U+FFFD, which dump tools write for bytes that are not UTF-8. "
                + "An RDB file keeps those bytes.");
        return cells;
    }

    /// <summary>The text of an object is still JSON, in which the character may be escaped.</summary>
    private static bool HasReplacement(string? cell) =>
        cell is not null
        && (cell.Contains('\uFFFD', StringComparison.Ordinal) || cell.Contains(@"\ufffd", StringComparison.OrdinalIgnoreCase));
}

/// <summary>
/// The column names that Redis dump tools use. They apply only to dumps, because in other files a field such as "hash" means
/// something else.
/// </summary>
internal static class DumpFields
{
    /// <summary>Returns whether a row comes from a dump tool. Such tools give each row a database and a type.</summary>
    public static bool IsDump(JsonElement row) => row.TryGetProperty("db", out _) && row.TryGetProperty("type", out _);

    public static Column? Find(string name) => name switch
    {
        "values" or "members" or "entries" or "hash" => Column.Value,
        "expiration" or "expireat" => Column.ExpiresAt,
        _ => null,
    };

    /// <summary>Returns whether a field only describes how Redis stored the key.</summary>
    public static bool IsStatistic(string name) => name is "size" or "encoding";
}
