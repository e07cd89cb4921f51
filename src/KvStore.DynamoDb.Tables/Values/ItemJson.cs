using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>Converts items to and from DynamoDB's JSON, such as <c>{"id":{"N":"1"}}</c>.</summary>
internal static class ItemJson
{
    /// <summary>Replies are not embedded in HTML, so only what JSON requires is escaped.</summary>
    public static readonly JsonWriterOptions WriterOptions =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    private static readonly JsonEncodedText[] Descriptors =
        [default, .. Enum.GetNames<AttributeType>().Select(name => JsonEncodedText.Encode(name))];

    /// <summary>Parses an item that is not part of a request. Its size is not checked.</summary>
    /// <exception cref="TableException">It is not a valid item.</exception>
    public static Item Parse(ReadOnlyMemory<byte> json)
    {
        using var document = RequestJson.Parse(json);
        Shape.Attributes.Validate(document.RootElement);
        return JsonValueReader.ReadItem(document.RootElement);
    }

    /// <summary>Writes an item as a JSON object, straight from its stored form.</summary>
    public static void Write(Utf8JsonWriter json, Item item) => WritePayload(json, item.Attributes);

    public static void Write(Utf8JsonWriter json, AttributeValue value)
    {
        json.WriteStartObject();
        json.WritePropertyName(Descriptors[(int)value.Type]);
        WritePayload(json, value);
        json.WriteEndObject();
    }

    public static string ToText(Item item) => ToText(json => Write(json, item));

    public static string ToText(AttributeValue value) => ToText(json => Write(json, value));

    private static string ToText(Action<Utf8JsonWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, WriterOptions)) write(json);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private static void WritePayload(Utf8JsonWriter json, AttributeValue value)
    {
        switch (value.Type)
        {
            case AttributeType.S:
                json.WriteStringValue(value.Payload.Span);
                break;
            case AttributeType.B:
                json.WriteBase64StringValue(value.Payload.Span);
                break;
            case AttributeType.N:
                WriteNumber(json, value.Payload.Span);
                break;
            case AttributeType.BOOL or AttributeType.NULL:
                json.WriteBooleanValue(value.Payload.Span is not [0]);
                break;
            case AttributeType.M:
                json.WriteStartObject();
                foreach (var entry in value.Entries)
                {
                    json.WritePropertyName(entry.Name.Span);
                    Write(json, entry.Value);
                }
                json.WriteEndObject();
                break;
            default:
                json.WriteStartArray();
                foreach (var entry in value.Entries)
                {
                    if (value.IsSet) WritePayload(json, entry.Value);
                    else Write(json, entry.Value);
                }
                json.WriteEndArray();
                break;
        }
    }

    private static void WriteNumber(Utf8JsonWriter json, ReadOnlySpan<byte> encoded)
    {
        Span<byte> text = stackalloc byte[DecimalNumber.MaxTextBytes];
        json.WriteStringValue(text[..DecimalNumber.Format(encoded, text)]);
    }
}
