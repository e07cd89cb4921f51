using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using KvStore.Http.Contracts.Keys;

namespace KvStore.Http.Contracts.Objects;

/// <summary>Bytes that are written as a string if they are valid UTF-8, and otherwise as a <see cref="Base64Value"/>.</summary>
[JsonConverter(typeof(Converter))]
internal sealed record TextOrBytes(ReadOnlyMemory<byte> Bytes)
{
    public sealed class Converter : JsonConverter<TextOrBytes>
    {
        public override TextOrBytes Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.String
                ? new TextOrBytes(Encoding.UTF8.GetBytes(reader.GetString()!))
                : new TextOrBytes(JsonSerializer.Deserialize<Base64Value>(ref reader, options)!.Base64);

        public override void Write(Utf8JsonWriter writer, TextOrBytes value, JsonSerializerOptions options)
        {
            if (Utf8.IsValid(value.Bytes.Span)) writer.WriteStringValue(value.Bytes.Span);
            else JsonSerializer.Serialize(writer, new Base64Value(value.Bytes), options);
        }
    }
}
