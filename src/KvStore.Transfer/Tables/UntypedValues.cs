using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Tables;

/// <summary>Rewrites plain JSON and the cells of a CSV file as DynamoDB's JSON. Numbers keep all their digits.</summary>
internal static partial class UntypedValues
{
    public static AttributeType? TypeNamed(string name) =>
        Array.IndexOf(Enum.GetNames<AttributeType>(), name) >= 0 ? Enum.Parse<AttributeType>(name) : null;

    /// <summary>Whether a value has the form of DynamoDB's JSON at its top level.</summary>
    public static bool IsTyped(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object || value.GetPropertyCount() != 1) return false;
        var only = value.EnumerateObject().First();
        return only.Value.ValueKind switch
        {
            JsonValueKind.String => only.Name is "S" or "N" or "B",
            JsonValueKind.True or JsonValueKind.False => only.Name is "BOOL" or "NULL",
            JsonValueKind.Array => only.Name is "L" or "SS" or "NS" or "BS",
            JsonValueKind.Object => only.Name is "M",
            _ => false,
        };
    }

    /// <summary>Returns L or M for a list or map as DynamoDB's console writes it, whose entries have types.</summary>
    public static AttributeType? ConsoleType(string cell) =>
        cell is ['[', .., ']'] or ['{', .., '}'] && Parse(cell) is { } json && HasTypedEntries(json)
            ? cell[0] == '[' ? AttributeType.L : AttributeType.M
            : null;

    /// <summary>Returns the type that a cell seems to have.</summary>
    public static AttributeType Guess(string cell) => cell switch
    {
        _ when bool.TryParse(cell, out _) => AttributeType.BOOL,
        ['0', not '.', ..] or ['+', ..] => AttributeType.S,
        ['{', .., '}'] when Members(cell) is [var first, ..] =>
            first.ValueKind == JsonValueKind.Number ? AttributeType.NS : AttributeType.SS,
        _ => Number().IsMatch(cell) ? AttributeType.N : AttributeType.S,
    };

    public static void WritePlain(Utf8JsonWriter writer, JsonElement value)
    {
        writer.WriteStartObject();
        WritePlainContent(writer, value);
        writer.WriteEndObject();
    }

    /// <exception cref="BadRowException">The text is not a value of the type.</exception>
    public static void WriteText(Utf8JsonWriter writer, string name, AttributeType type, string text)
    {
        var bare = text.Trim();
        writer.WriteStartObject();
        switch (type)
        {
            case AttributeType.S:
                writer.WriteString("S", text);
                break;
            case AttributeType.B when Base64.IsValid(bare.AsSpan()):
                writer.WriteString("B", bare);
                break;
            case AttributeType.N when Number().IsMatch(bare):
                writer.WriteString("N", bare.TrimStart('\''));
                break;
            case AttributeType.BOOL or AttributeType.NULL when bool.TryParse(bare, out var flag):
                writer.WriteBoolean($"{type}", flag);
                break;
            case AttributeType.L or AttributeType.M
                when bare.StartsWith(type == AttributeType.L ? '[' : '{') && Parse(bare) is { } json:
                if (HasTypedEntries(json))
                {
                    writer.WritePropertyName($"{type}");
                    json.WriteTo(writer);
                }
                else WritePlainContent(writer, json);
                break;
            case AttributeType.SS or AttributeType.NS or AttributeType.BS when Members(bare) is { } members:
                writer.WriteStartArray($"{type}");
                foreach (var member in members) writer.WriteStringValue(member.ToString());
                writer.WriteEndArray();
                break;
            default:
                if (bare != "null")
                    throw new BadRowException(
                        $"{ReadDiagnostics.Quote(name)} has the type {type}, and {ReadDiagnostics.Quote(text)} is not "
                        + $"{Describe(type)}.");
                writer.WriteBoolean("NULL", true);
                break;
        }
        writer.WriteEndObject();
    }

    private static string Describe(AttributeType type) => type switch
    {
        AttributeType.N => "a number such as -1234.5, with a decimal point and no grouping",
        AttributeType.B => "base64",
        AttributeType.BOOL => "true or false",
        AttributeType.NULL => "true or null",
        AttributeType.L => "a JSON array",
        AttributeType.M => "a JSON object",
        _ => "a JSON array of strings or numbers",
    };

    private static void WritePlainContent(Utf8JsonWriter writer, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.String or JsonValueKind.Number:
                writer.WriteString(value.ValueKind == JsonValueKind.String ? "S" : "N", value.ToString());
                break;
            case JsonValueKind.True or JsonValueKind.False:
                writer.WriteBoolean("BOOL", value.GetBoolean());
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray("L");
                foreach (var element in value.EnumerateArray()) WritePlain(writer, element);
                writer.WriteEndArray();
                break;
            case JsonValueKind.Object:
                writer.WriteStartObject("M");
                foreach (var member in value.EnumerateObject())
                {
                    writer.WritePropertyName(member.Name);
                    WritePlain(writer, member.Value);
                }
                writer.WriteEndObject();
                break;
            default:
                writer.WriteBoolean("NULL", true);
                break;
        }
    }

    private static bool HasTypedEntries(JsonElement json) => json.ValueKind == JsonValueKind.Array
        ? json.EnumerateArray().All(IsTyped)
        : json.EnumerateObject().All(member => IsTyped(member.Value));

    /// <summary>Returns the members of a set, which is in brackets or braces; null for any other text.</summary>
    private static List<JsonElement>? Members(string text) =>
        text is ['[', .., ']'] or ['{', .., '}'] && Parse($"[{text[1..^1]}]") is { } array
        && array.EnumerateArray().All(member => member.ValueKind is JsonValueKind.String or JsonValueKind.Number)
            ? array.EnumerateArray().ToList()
            : null;

    /// <summary>The parser of requests also checks the depth and the escapes, but takes only objects.</summary>
    private static JsonElement? Parse(string text)
    {
        try
        {
            using var json = RequestJson.Parse(Encoding.UTF8.GetBytes($"{{\"value\":{text}}}"));
            return json.RootElement.GetPropertyCount() == 1 ? json.RootElement.GetProperty("value").Clone() : null;
        }
        catch (TableException)
        {
            return null;
        }
    }

    /// <summary>An apostrophe protects a number from spreadsheets.</summary>
    [GeneratedRegex(@"\A'?[-+]?(?>[0-9]+(\.[0-9]*)?|\.[0-9]+)([eE][-+]?[0-9]+)?\z")]
    private static partial Regex Number();
}
