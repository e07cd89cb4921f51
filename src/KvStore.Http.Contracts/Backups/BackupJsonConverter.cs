using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.Backups.Full;

namespace KvStore.Http.Contracts.Backups;

/// <summary>Writes a field as a backup's files have it, so that ids and rings have one encoding there and in the API.</summary>
internal sealed class BackupJsonConverter<T> : JsonConverter<T>
{
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonSerializer.Deserialize<T>(ref reader, BackupJson.Options);

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, BackupJson.Options);
}
