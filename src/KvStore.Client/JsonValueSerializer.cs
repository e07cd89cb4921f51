using System.Text.Json;

namespace KvStore.Client;

/// <summary>Stores values as JSON, with System.Text.Json.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="options">The options; null for <see cref="JsonSerializerOptions.Web"/>.</param>
public sealed class JsonValueSerializer<T>(JsonSerializerOptions? options = null) : IValueSerializer<T>
{
    private readonly JsonSerializerOptions _options = options ?? JsonSerializerOptions.Web;

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Serialize(T value) => JsonSerializer.SerializeToUtf8Bytes(value, _options);

    /// <inheritdoc/>
    public T Deserialize(ReadOnlyMemory<byte> bytes) => JsonSerializer.Deserialize<T>(bytes.Span, _options)!;
}
