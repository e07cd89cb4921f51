using System.Text.Json;

namespace KvStore.Cli.Rows;

/// <summary>One object a line. A value that is no string is taken as the JSON that is written there.</summary>
internal sealed class JsonRowReader(BoundedText text, Columns columns, Findings findings) : RowReader(text)
{
    private const string OneALine = "Each line must be one JSON object. jq -c '.[]' makes such lines of an array.";

    public static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, MaxDepth = 256 };

    public static string? TextOf(JsonElement value) => value.ValueKind is JsonValueKind.String or JsonValueKind.Null ? value.GetString() : value.GetRawText();

    protected override Cells? Next()
    {
        while (true)
        {
            Line++;
            Text.BeginRow();
            if (Text.ReadLine() is not { } line) return null;
            if (string.IsNullOrWhiteSpace(line)) continue;
            TextEncodings.Check(line);
            try
            {
                // Files that were joined have a byte order mark each.
                using var json = JsonDocument.Parse(line.TrimStart('\uFEFF'), Lenient);
                return CellsOf(json.RootElement);
            }
            catch (JsonException problem)
            {
                throw new BadRowException($"The JSON is wrong or cut off at byte {problem.BytePositionInLine + 1}. {OneALine}");
            }
            catch (InvalidOperationException)
            {
                throw new BadRowException(@"A \u escape is half of a surrogate pair. Write bytes that are no text in base64.");
            }
        }
    }

    private Cells CellsOf(JsonElement row)
    {
        if (row.ValueKind != JsonValueKind.Object) throw new BadRowException(OneALine);
        var cells = new Cells();
        foreach (var field in row.EnumerateObject())
        {
            if (columns.Find(field.Name) is not { } column) findings.Note($"The field {Findings.Quote(field.Name)} is ignored.");
            else if (cells[column] is not null) throw new BadRowException($"The field {Findings.Quote(field.Name)} is there twice. Keep one.");
            else cells[column] = TextOf(field.Value);
        }
        return cells;
    }
}
