using System.Buffers;
using System.Text;
using System.Text.Json;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Tables;

/// <summary>One JSON object of a file of items.</summary>
/// <param name="Line">The line on which it begins.</param>
/// <param name="Bytes">Its text in UTF-8.</param>
internal readonly record struct JsonPiece(long Line, byte[] Bytes)
{
    /// <summary>Whether the elements of some of its arrays are left out, and precede it as pieces of their own.</summary>
    public bool IsSplit { get; init; }

    /// <summary>For such an element, the name of its array.</summary>
    public string? Owner { get; init; }
}

/// <summary>
/// Reads a sequence of JSON objects, or arrays of objects. The long arrays in an object are read element by element, so that a
/// file need not fit in memory. An invalid line of JSON Lines is skipped and reported to the diagnostics.
/// </summary>
internal sealed class ItemDocuments(JsonInput json, ReadDiagnostics diagnostics)
{
    /// <summary>The length up to which an object may be one item with a list. A longer one is taken to hold items.</summary>
    public const int WholeBytes = 4 * 1024 * 1024;

    public const string Invalid = "No complete and valid JSON object begins here.";

    public static string SyntaxError(long line) =>
        $"{Invalid} Check its quotes and brackets in line {line}. Comments and trailing commas are not supported.";

    /// <exception cref="JsonException">A document of several lines is invalid.</exception>
    /// <exception cref="BadRowException">The rest of the text cannot be read for another reason.</exception>
    public IEnumerable<JsonPiece> Read()
    {
        while (!diagnostics.IsFull && json.NextDocument() is { } first)
        {
            if (TryBegin(first) is not { } part) continue;
            if (!part.IsOpen)
            {
                yield return new JsonPiece(part.Line, part.Bytes);
                continue;
            }
            foreach (var piece in first == '[' ? Elements(owner: null) : Split(part.Line)) yield return piece;
        }
    }

    private JsonPart? TryBegin(char first)
    {
        if (first is '/' or '#') throw new BadRowException("JSON with comments is not supported. Remove them.");
        if (first == '[') return json.ReadOrOpen(JsonTokenType.StartArray, wholeBytes: 0);
        var line = json.Line;
        if (first != '{')
        {
            diagnostics.Mistake(line, $"{Invalid} Write each item as an object.");
            json.SkipLine();
            return null;
        }
        try
        {
            return json.ReadOrOpen(JsonTokenType.StartObject, WholeBytes);
        }
        catch (JsonException problem)
        {
            if (!json.TrySkipBadLine(problem)) throw;
            diagnostics.Mistake(line, SyntaxError(line));
            return null;
        }
    }

    private IEnumerable<JsonPiece> Elements(string? owner)
    {
        for (var element = json.Read(); element.Type != JsonTokenType.EndArray; element = json.Read())
        {
            if (element.Type != JsonTokenType.StartObject) throw new BadRowException(JsonForms.NoObject);
            yield return new JsonPiece(element.Line, element.Bytes) { Owner = owner };
        }
    }

    /// <summary>Returns the elements of an open object's long arrays, and then the object with those arrays empty.</summary>
    private IEnumerable<JsonPiece> Split(long line)
    {
        var rest = new ArrayBufferWriter<byte>();
        var restLine = line;
        var isSplit = false;
        var limit = WholeBytes;
        rest.Write("{"u8);
        for (var name = json.Read(); name.Type != JsonTokenType.EndObject; name = json.Read())
        {
            if (rest.WrittenCount > 1) rest.Write(","u8);
            Append(name);
            var owner = Encoding.UTF8.GetString(name.Bytes).Split('"')[1];
            var value = owner == WorkbenchModel.Tables
                ? json.Read()
                : json.ReadOrOpen(JsonTokenType.StartArray, Math.Max(0, limit - rest.WrittenCount));
            Append(value);
            if (!value.IsOpen) continue;
            foreach (var element in Elements(owner)) yield return element;
            rest.Write("]"u8);
            isSplit = true;
            // The later tables of a batch are split too, so that their items have the right lines.
            if (owner != JsonForms.Items) limit = 0;
        }
        rest.Write("}"u8);
        yield return new JsonPiece(line, rest.WrittenSpan.ToArray()) { IsSplit = isSplit };

        void Append(JsonPart part)
        {
            // Until lines are left out, each part keeps its line, which the errors in its items name.
            for (; !isSplit && restLine < part.Line; restLine++) rest.Write("\n"u8);
            rest.Write(part.Bytes);
            restLine += part.Bytes.AsSpan().Count((byte)'\n');
            if (rest.WrittenCount > BoundedText.MaxRow)
                throw new BadRowException($"An object has more than {BoundedText.MaxRow:N0} bytes. Split it.");
        }
    }
}
