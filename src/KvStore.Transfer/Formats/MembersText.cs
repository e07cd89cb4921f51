using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;

namespace KvStore.Transfer.Formats;

/// <summary>
/// Converts a row's members to and from JSON: an array for a list or set, an object for a hash or sorted set. Fields with
/// expiries and the <see cref="StreamText"/> of a stream are arrays of objects. Either all strings are base64-encoded, or none.
/// </summary>
internal static class MembersText
{
    /// <summary>The name of a sparse array's cursor, beside the indexes of its elements.</summary>
    private const string Cursor = "next";

    public static (string Json, bool IsBase64) Of(ObjectType type, IReadOnlyList<Member> members)
    {
        var isBinary = false;
        var plain = JsonOf(type, members, bytes =>
        {
            var text = isBinary ? null : RowCells.TextOf(bytes.Span);
            isBinary = text is null;
            return text ?? "";
        });
        return isBinary ? (JsonOf(type, members, bytes => Convert.ToBase64String(bytes.Span)), true) : (plain, false);
    }

    /// <summary>Parses members in input order. List elements have no names.</summary>
    /// <exception cref="BadRowException">The text is not valid for the type.</exception>
    public static Member[] Read(ObjectType type, string text, bool isBase64)
    {
        try
        {
            using var json = JsonDocument.Parse(text, JsonCells.Lenient);
            Member[] members = type switch
            {
                ObjectType.List =>
                    [.. json.RootElement.EnumerateArray().Select(item => new Member(default, Bytes(TextOf(item))))],
                ObjectType.Set => [.. json.RootElement.EnumerateArray().Select(item => new Member(Bytes(TextOf(item)), default))],
                ObjectType.Stream =>
                    [.. json.RootElement.EnumerateArray().SelectMany(item => StreamText.Read(item, Bytes).ToCells())],
                ObjectType.Array => [.. json.RootElement.EnumerateObject().Select(cell => ArrayCellOf(cell, Bytes))],
                ObjectType.Hash when json.RootElement.ValueKind == JsonValueKind.Array =>
                    [.. json.RootElement.EnumerateArray().Select(field => FieldOf(field, Bytes))],
                ObjectType.Hash => [.. json.RootElement.EnumerateObject()
                    .Select(field => new Member(Bytes(field.Name), Bytes(TextOf(field.Value))))],
                _ when json.RootElement.ValueKind == JsonValueKind.Array => [.. json.RootElement.EnumerateArray().Select(PairOf)
                    .Select(pair => new Member(Bytes(TextOf(pair.Name)), Score.Write(ScoreOf(TextOf(pair.Score)))))],
                _ => [.. json.RootElement.EnumerateObject()
                    .Select(field => new Member(Bytes(field.Name), Score.Write(ScoreOf(TextOf(field.Value)))))],
            };
            return members.Length > 0
                ? members
                : throw new BadRowException(
                    $"{(type == ObjectType.Array ? "An" : "A")} {type.Name()} cannot be empty. Leave the row out.");
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            var example = IsArray(type) ? """["a","b"]"""
                : type == ObjectType.Stream ? """[{"id":"1-0","fields":["name","value"]},{"last_id":"1-0","entries_added":1}]"""
                : type == ObjectType.Array ? """{"0":"a","7":"b"}"""
                : type == ObjectType.Hash ? """{"field":"value"}"""
                : """{"member":1.5}""";
            throw new BadRowException(
                $"The value {ReadDiagnostics.Quote(text)} is not a valid {type.Name()}. Write it as JSON, such as {example}.");
        }
        catch (FormatException)
        {
            throw new BadRowException(
                $"A text in {ReadDiagnostics.Quote(text)} is not base64. If all are plain text, leave value_encoding empty.");
        }

        byte[] Bytes(string word) => isBase64 ? Convert.FromBase64String(word) : Encoding.UTF8.GetBytes(word);
    }

    public static string TextOf(JsonElement item) =>
        JsonCells.TextOf(item) ?? throw new BadRowException("The value has a null in it. Remove it, or write a string.");

    private static string JsonOf(ObjectType type, IReadOnlyList<Member> members, Func<ReadOnlyMemory<byte>, string> text)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var hasExpiries = members.Any(member => member.ExpiresAt != 0);
        var isArray = IsArray(type) || hasExpiries || type == ObjectType.Stream;
        using (var json = new Utf8JsonWriter(bytes, RowWriter.Readable))
        {
            if (isArray) json.WriteStartArray();
            else json.WriteStartObject();
            foreach (var member in members)
            {
                if (type == ObjectType.Stream) StreamText.Write(json, member, text);
                else if (type == ObjectType.Array) WriteArrayCell(json, member, text);
                else if (hasExpiries) WriteField(json, member, text);
                else if (isArray) json.WriteStringValue(text(type == ObjectType.List ? member.Value : member.Name));
                else if (type == ObjectType.Hash) json.WriteString(text(member.Name), text(member.Value));
                else if (double.IsFinite(member.Score)) json.WriteNumber(text(member.Name), member.Score);
                else json.WriteString(text(member.Name), member.Score > 0 ? "inf" : "-inf");
            }
            if (isArray) json.WriteEndArray();
            else json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private static void WriteArrayCell(Utf8JsonWriter json, Member cell, Func<ReadOnlyMemory<byte>, string> text)
    {
        var index = ArrayCells.TextOf(ArrayCells.IndexOf(cell));
        if (ArrayCells.IsCursor(cell)) json.WriteString(Cursor, index);
        else json.WriteString(index, text(cell.Value));
    }

    private static Member ArrayCellOf(JsonProperty cell, Func<string, byte[]> bytes)
    {
        var isCursor = cell.Name == Cursor;
        var value = TextOf(cell.Value);
        if (!ulong.TryParse(isCursor ? value : cell.Name, CultureInfo.InvariantCulture, out var index)
            || (index == ulong.MaxValue && !isCursor))
            throw new JsonException();
        return isCursor ? ArrayCells.Cursor(index) : ArrayCells.Element(index, bytes(value));
    }

    private static void WriteField(Utf8JsonWriter json, Member field, Func<ReadOnlyMemory<byte>, string> text)
    {
        json.WriteStartObject();
        json.WriteString("field", text(field.Name));
        json.WriteString("value", text(field.Value));
        if (field.ExpiresAt != 0) json.WriteString("expires_at", RowCells.Instant(field.ExpiresAt));
        json.WriteEndObject();
    }

    private static Member FieldOf(JsonElement item, Func<string, byte[]> bytes)
    {
        var field = new Member(bytes(TextOf(item.GetProperty("field"))), bytes(TextOf(item.GetProperty("value"))));
        if (!item.TryGetProperty("expires_at", out var expiry) || JsonCells.TextOf(expiry) is not { } word) return field;
        var at = RowCells.Instant(word);
        return at <= Member.MaxExpiry
            ? field with { ExpiresAt = at.Value }
            : throw new BadRowException(
                $"A field's expires_at {ReadDiagnostics.Quote(word)} must be a time before the year 4199 with its zone, "
                + "such as 2030-01-31T12:00:00Z, or seconds or milliseconds since 1970.");
    }

    private static bool IsArray(ObjectType type) => type is ObjectType.List or ObjectType.Set;

    /// <summary>
    /// Parses a sorted set item in any of the array formats of dump tools. The member is always a string, which identifies the
    /// order of a pair.
    /// </summary>
    private static (JsonElement Name, JsonElement Score) PairOf(JsonElement item) => item.ValueKind == JsonValueKind.Object
        ? item.TryGetProperty("member", out var member) && item.TryGetProperty("score", out var number)
            ? (member, number)
            : throw new JsonException()
        : item.EnumerateArray().ToList() switch
        {
            [{ ValueKind: JsonValueKind.String } name, var score] => (name, score),
            [var score, { ValueKind: JsonValueKind.String } name] => (name, score),
            _ => throw new JsonException(),
        };

    private static double ScoreOf(string word) => word switch
    {
        "inf" or "+inf" => double.PositiveInfinity,
        "-inf" => double.NegativeInfinity,
        _ when double.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out var score) && double.IsFinite(score) =>
            score,
        _ => throw new BadRowException($"The score {ReadDiagnostics.Quote(word)} must be a number, 'inf' or '-inf'."),
    };
}
