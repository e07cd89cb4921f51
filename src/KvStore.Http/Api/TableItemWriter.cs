using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Http.Contracts;

namespace KvStore.Http.Api;

/// <summary>Writes the items of a table in DynamoDB's JSON, without an intermediate document. Thread-safe.</summary>
internal sealed class TableItemWriter : JsonConverter<Item>
{
    public static JsonSerializerOptions Options { get; } = new(ApiJson.Options) { Converters = { new TableItemWriter() } };

    /// <summary>The items of a request are validated as they are read, by <c>JsonValueReader</c>.</summary>
    public override Item Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException();

    public override void Write(Utf8JsonWriter writer, Item value, JsonSerializerOptions options) => ItemJson.Write(writer, value);
}
