using System.Text;
using System.Text.Json;

namespace KvStore.Transfer.Formats;

/// <summary>The arrangement of rows in a JSON file.</summary>
internal enum JsonLayout
{
    /// <summary>One object in each line.</summary>
    Lines,

    /// <summary>One array of objects.</summary>
    Array,

    /// <summary>One object, in which each name is a key and each value has that key's type and value.</summary>
    Map,
}

internal static class JsonLayouts
{
    /// <param name="start">The beginning of the file.</param>
    public static JsonLayout Of(string start) => start.AsSpan().TrimStart() switch
    {
        ['[', ..] => JsonLayout.Array,
        ['{', ..] when IsMap(Encoding.UTF8.GetBytes(start)) => JsonLayout.Map,
        _ => JsonLayout.Lines,
    };

    /// <summary>Whether the first value is valid as far as it is given, and has tokens on several lines.</summary>
    public static bool SpansLines(string start)
    {
        var bytes = Encoding.UTF8.GetBytes(start.TrimStart());
        var reader = new Utf8JsonReader(bytes, isFinalBlock: false, state: default);
        var last = 0;
        try
        {
            while (reader.Read())
            {
                last = (int)reader.TokenStartIndex;
                if (reader is { CurrentDepth: 0, TokenType: not JsonTokenType.StartObject }) break;
            }
        }
        catch (JsonException)
        {
            return false;
        }
        return bytes.AsSpan(0, last).ContainsAny((byte)'\r', (byte)'\n');
    }

    /// <summary>
    /// Detects a map, which contains only objects with a type. A row, in contrast, has a string or numeric key.
    /// </summary>
    private static bool IsMap(byte[] start)
    {
        var reader = new Utf8JsonReader(start, isFinalBlock: false, state: default);
        var hasType = false;
        try
        {
            reader.Read();
            while (reader.Read() && reader.CurrentDepth > 0)
            {
                if (reader is
                    {
                        CurrentDepth: 1,
                        TokenType: not (JsonTokenType.PropertyName or JsonTokenType.StartObject or JsonTokenType.EndObject),
                    })
                    return false;
                hasType |= reader is { CurrentDepth: 2, TokenType: JsonTokenType.PropertyName }
                    && reader.ValueSpan.SequenceEqual("type"u8);
            }
        }
        catch (JsonException)
        {
            // Decide from the text before the error. The row reader reports the error with its position.
        }
        return hasType || start.AsSpan().Trim(" \t\r\n"u8).SequenceEqual("{}"u8);
    }
}
