using System.Text;
using System.Text.Json;

namespace KvStore.Transfer.Formats;

/// <summary>Reads the rows of one JSON array or one object of keys. A position is the number of an entry.</summary>
internal sealed class JsonEntryReader(TextReader text, JsonLayout layout, JsonCells cells) : RowReader
{
    private readonly JsonInput _json = new(text);
    private bool _isLost;

    protected override bool IsOverrun => _isLost;

    public override void Dispose() => text.Dispose();

    protected override FileRow? Next(long now)
    {
        try
        {
            return NextEntry() is { } entry ? cells.Parse(entry)!.ToRow(Line, now) : null;
        }
        catch (BadRowException) when (_isLost)
        {
            Line++;
            throw;
        }
    }

    private static string TextOf(JsonPart part) => TextEncodings.FirstInvalidLine(part.Bytes) is { } line
        ? throw new BadRowException($"{TextEncodings.InvalidBytes} The bytes are in line {part.Line + line}.")
        : Encoding.UTF8.GetString(part.Bytes);

    private string? NextEntry()
    {
        // After a failure in here, the start of the next entry is unknown.
        _isLost = true;
        try
        {
            if (Line == 0) Open();
            var part = _json.Read();
            if (part.Type is JsonTokenType.EndArray or JsonTokenType.EndObject) return End();
            var entry = TextOf(part);
            if (part.Type == JsonTokenType.PropertyName) entry += TextOf(_json.Read());
            _isLost = false;
            Line++;
            return entry;
        }
        catch (JsonException problem)
        {
            throw new BadRowException(
                $"The JSON is wrong or cut off in line {_json.LineOf(problem)}. Check its quotes, commas and brackets.");
        }
    }

    private void Open()
    {
        _json.NextDocument();
        _json.ReadOrOpen(layout == JsonLayout.Map ? JsonTokenType.StartObject : JsonTokenType.StartArray, wholeBytes: 0);
    }

    private string? End() => _json.NextDocument() is null
        ? null
        : throw new BadRowException(
            $"More text follows the end of the JSON, in line {_json.Line}. "
            + "A file is one array, one object of keys, or one object a line.");
}
