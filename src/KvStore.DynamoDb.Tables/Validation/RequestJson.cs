using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Validation;

/// <summary>Parses a request's body, and reads members that have passed their <see cref="Shape"/>. Null means absent.</summary>
internal static class RequestJson
{
    /// <summary>Enough for any valid request: a level of a value takes two levels of JSON. It bounds all recursion.</summary>
    private const int MaxDepth = (2 * ItemLimits.NestingLevels) + 16;

    /// <summary>A message quotes about this much of a value.</summary>
    public const int MaxQuoted = 16 * 1024;

    /// <summary>Returns a document that refers to <paramref name="body"/>. Parsed requests refer to neither.</summary>
    /// <exception cref="TableException">The body is not a JSON object of valid Unicode, or is nested too deeply.</exception>
    public static JsonDocument Parse(ReadOnlyMemory<byte> body)
    {
        var bytes = body.Span;
        if (bytes.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..] || !Utf8.IsValid(bytes)) throw Malformed();
        if (bytes.IndexOf("\\ud"u8) >= 0 || bytes.IndexOf("\\uD"u8) >= 0) CheckTokens(bytes);
        try
        {
            return JsonDocument.Parse(body, new JsonDocumentOptions { MaxDepth = MaxDepth });
        }
        catch (JsonException)
        {
            CheckTokens(bytes);
            throw TableException.NestedTooDeeply();
        }
    }

    public static JsonElement? Member(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value)
        && value.ValueKind != JsonValueKind.Null
            ? value
            : null;

    public static string? Text(this JsonElement json, string name) => json.Member(name)?.GetString();

    public static bool? Flag(this JsonElement json, string name) => json.Member(name)?.AsBoolean();

    public static long? Integer(this JsonElement json, string name) => json.Member(name)?.AsInteger();

    /// <summary>DynamoDB also accepts some strings as Booleans. Returns null for any other value.</summary>
    public static bool? AsBoolean(this JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        JsonValueKind.String => json.GetString()!.ToUpperInvariant() switch
        {
            "TRUE" or "YES" or "1" => true,
            "FALSE" or "NO" or "0" => false,
            _ => null,
        },
        _ => null,
    };

    /// <summary>Rounds down, and limits the result to the range of <see cref="long"/>.</summary>
    public static long AsInteger(this JsonElement json) =>
        json.TryGetInt64(out var exact) ? exact : long.CreateSaturating(Math.Floor(json.GetDouble()));

    /// <summary>Returns an object's properties in order. A repeated name has its last value.</summary>
    public static OrderedDictionary<string, JsonElement> Entries(this JsonElement json)
    {
        var entries = new OrderedDictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var property in json.EnumerateObject()) entries[property.Name] = property.Value;
        return entries;
    }

    /// <summary>Returns a string's bytes, which are copied only if it has escapes.</summary>
    public static ReadOnlySpan<byte> Utf8Text(this JsonElement json)
    {
        var raw = JsonMarshal.GetRawUtf8Value(json);
        if (!raw.Contains((byte)'\\')) return raw[1..^1];
        var reader = new Utf8JsonReader(raw);
        reader.Read();
        var text = new byte[raw.Length];
        return text.AsSpan(0, reader.CopyString(text));
    }

    public static ReadOnlySpan<byte> Utf8Name(this JsonProperty property)
    {
        var raw = JsonMarshal.GetRawUtf8PropertyName(property);
        return raw.Contains((byte)'\\') ? Encoding.UTF8.GetBytes(property.Name) : raw;
    }

    /// <summary>Returns a value as DynamoDB's messages show it. A long one is cut.</summary>
    public static string Describe(this JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.String => Quote(json.Utf8Text()),
        JsonValueKind.Array when JsonMarshal.GetRawUtf8Value(json).Length <= MaxQuoted =>
            $"[{string.Join(", ", json.EnumerateArray().Select(Describe))}]",
        _ => Quote(JsonMarshal.GetRawUtf8Value(json)),
    };

    public static string Quote(ReadOnlySpan<byte> text) =>
        text.Length <= MaxQuoted ? Encoding.UTF8.GetString(text) : $"{Encoding.UTF8.GetString(text[..MaxQuoted])}...";

    /// <summary>Checks the syntax at any depth, and that no escape is half of a surrogate pair.</summary>
    private static void CheckTokens(ReadOnlySpan<byte> bytes)
    {
        var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { MaxDepth = int.MaxValue });
        try
        {
            while (reader.Read())
            {
                if (reader.ValueIsEscaped) _ = reader.GetString();
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw Malformed();
        }
    }

    private static TableException Malformed() => TableException.Serialization("");
}
