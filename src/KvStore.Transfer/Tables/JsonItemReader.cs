using System.Runtime.InteropServices;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Tables;

/// <summary>
/// Reads the items and definitions in one file of any of the <see cref="JsonForms"/>. An invalid entry is skipped and reported to
/// the diagnostics.
/// </summary>
internal sealed class JsonItemReader(TextReader text, ItemConverter converter, bool allowsUnfinished, ReadDiagnostics diagnostics)
{
    private readonly JsonInput _json = new(text);

    /// <summary>The arrays of a split object that were read as items. The rest of the object must confirm that.</summary>
    private readonly HashSet<string> _assumed = [];

    /// <summary>The current piece, and the last position in it whose line was counted.</summary>
    private (byte[] Bytes, int Offset, long Line) _place = ([], 0, 1);
    private int _openStreams;
    private bool _hasMorePages, _isLost;

    private bool IsStopped => _isLost || diagnostics.IsFull;

    public IEnumerable<TableEntry> Read()
    {
        using var pieces = new ItemDocuments(_json, diagnostics).Read().GetEnumerator();
        while (!IsStopped && Advance(pieces))
        {
            using var json = TryParse(pieces.Current);
            if (json is null) continue;
            foreach (var entry in EntriesOf(pieces.Current, json.RootElement).TakeWhile(_ => !IsStopped)) yield return entry;
            if (pieces.Current.IsSplit) _assumed.Clear();
        }
        if (IsStopped) yield break;
        if (_hasMorePages && !allowsUnfinished)
            diagnostics.Mistake(
                _json.Line,
                "The last page has a LastEvaluatedKey or NextToken, so the table may have more items. "
                + "Add the remaining pages, or add --allow-unfinished to import it anyway.");
        if (_openStreams > 0 && !allowsUnfinished)
            diagnostics.Mistake(
                _json.Line,
                "The export is not finished: its last line is missing. "
                + "Export again, or add --allow-unfinished to import it anyway.");
    }

    private static string SyntaxErrorIn(JsonPiece piece)
    {
        var reader = new Utf8JsonReader(piece.Bytes, new JsonReaderOptions { MaxDepth = int.MaxValue });
        try
        {
            reader.Read();
            reader.Skip();
            return $@"{ItemDocuments.Invalid} A \u escape is half of a surrogate pair.";
        }
        catch (JsonException problem)
        {
            return ItemDocuments.SyntaxError(piece.Line + (problem.LineNumber ?? 0));
        }
    }

    private bool Advance(IEnumerator<JsonPiece> pieces)
    {
        try
        {
            return pieces.MoveNext();
        }
        catch (JsonException problem)
        {
            Stop(_json.Line, ItemDocuments.SyntaxError(_json.LineOf(problem)));
            return false;
        }
        catch (Exception problem) when (problem is BadRowException or InvalidDataException)
        {
            Stop(_json.Line, problem is BadRowException ? problem.Message : GzipInput.Damaged);
            return false;
        }
    }

    private JsonDocument? TryParse(JsonPiece piece)
    {
        if (TextEncodings.FirstInvalidLine(piece.Bytes) is { } line)
        {
            diagnostics.Mistake(piece.Line + line, TextEncodings.InvalidBytes);
            return null;
        }
        try
        {
            _place = (piece.Bytes, 0, piece.Line);
            return RequestJson.Parse(piece.Bytes);
        }
        catch (TableException problem) when (problem.Error.Type == ErrorType.Validation)
        {
            diagnostics.Mistake(piece.Line, $"The item is invalid: {problem.Message}.");
        }
        catch (TableException)
        {
            diagnostics.Mistake(piece.Line, SyntaxErrorIn(piece));
        }
        return null;
    }

    private IEnumerable<TableEntry> EntriesOf(JsonPiece piece, JsonElement json)
    {
        if (piece.Owner is { } owner)
        {
            if (JsonForms.IsWriteRequest(json)) return ItemsOf([json], owner);
            _assumed.Add(owner);
            return ItemsOf([json], table: null);
        }
        var mark = json.Member("Export") is { ValueKind: JsonValueKind.String } given ? given.GetString() : null;
        if (mark is null && converter.HasPlainKey(json)) return ItemOrPage(piece, json);
        if (JsonForms.Unsupported(json) is { } reason) Stop(piece.Line, reason);
        else if (mark == "last" && json.GetPropertyCount() == 1) _openStreams--;
        else if (JsonForms.DefinitionIn(json) is { } definition)
        {
            if (mark == "first") _openStreams++;
            // Items beside a definition precede it, as they do if the object is split.
            return ItemsOf(JsonForms.Elements(json.Member(JsonForms.Items)), table: null)
                .Append(new TableEntry(piece.Line, Definition: definition.Clone()));
        }
        else if (WorkbenchModel.IsModel(json)) return WorkbenchModel.TablesOf(json).SelectMany(TableOfModel);
        else if (_assumed.Count == 0 && JsonForms.BatchIn(json, piece.IsSplit) is { } batch)
            return batch.EnumerateObject().SelectMany(table => ItemsOf(JsonForms.Elements(table.Value), table.Name));
        else return ItemOrPage(piece, json);
        return [];
    }

    private IEnumerable<TableEntry> TableOfModel(JsonElement table)
    {
        var name = $"{table.Member("TableName")}";
        return ItemsOf(WorkbenchModel.ItemsOf(table), name)
            .Prepend(new TableEntry(LineOf(table), name, Definition: WorkbenchModel.DefinitionOf(table)));
    }

    /// <summary>Only the table's key tells a page of items from a plain item that has a list named Items.</summary>
    private IEnumerable<TableEntry> ItemOrPage(JsonPiece piece, JsonElement json)
    {
        yield return new TableEntry(piece.Line);
        var array = converter.HasPlainKey(json) && json.Member("ScannedCount") is null ? null : JsonForms.ArrayIn(json);
        if (piece.IsSplit && (array is null || _assumed.Any(name => name != array)))
            Stop(piece.Line, $"The object is too large for an item. {JsonForms.UnknownLayout}");
        else if (array is not null)
        {
            _hasMorePages = (json.Member("LastEvaluatedKey") ?? json.Member("NextToken")) is not null;
            foreach (var entry in ItemsOf(JsonForms.Elements(json.Member(array)), table: null)) yield return entry;
        }
        else if (TryConvert(piece.Line, JsonForms.Unwrapped(json)) is { } item)
            yield return new TableEntry(piece.Line, Item: item);
    }

    private IEnumerable<TableEntry> ItemsOf(IEnumerable<JsonElement> elements, string? table)
    {
        foreach (var element in elements)
        {
            var line = LineOf(element);
            yield return new TableEntry(line, table);
            if (TryConvert(line, element) is { } item) yield return new TableEntry(line, table, item);
        }
    }

    private Item? TryConvert(long line, JsonElement json)
    {
        try
        {
            if (converter.HasPlainKey(json) || !JsonForms.IsWriteRequest(json)) return converter.FromJson(json);
            if (json.Member("PutRequest")?.Member("Item") is { } item) return converter.FromJson(item);
            diagnostics.Mistake(
                line, "A DeleteRequest is not supported. Remove it, or send the file with aws dynamodb batch-write-item.");
        }
        catch (BadRowException problem)
        {
            diagnostics.Mistake(line, problem.Message);
        }
        return null;
    }

    /// <summary>A document refers to the bytes from which it was parsed, which gives an element's position.</summary>
    private long LineOf(JsonElement element)
    {
        ReadOnlySpan<byte> bytes = _place.Bytes;
        if (!bytes.Overlaps(JsonMarshal.GetRawUtf8Value(element), out var offset)) return _place.Line;
        _place.Line += offset >= _place.Offset
            ? bytes[_place.Offset..offset].Count((byte)'\n')
            : -bytes[offset.._place.Offset].Count((byte)'\n');
        _place.Offset = offset;
        return _place.Line;
    }

    private void Stop(long line, string reason)
    {
        _isLost = true;
        diagnostics.Mistake(line, reason);
    }
}
