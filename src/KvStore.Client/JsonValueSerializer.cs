using System.Text.Json;

namespace KvStore.Client;

/// <summary>Stores values as JSON, with System.Text.Json.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="options">The options; null for <see cref="JsonSerializerOptions.Web"/>. A trimmed program passes the
/// options of its <c>JsonSerializerContext</c>.</param>
public sealed class JsonValueSerializer<T>(JsonSerializerOptions? options = null) : IValueSerializer<T>
{
    private JsonSerializerOptions Options => options ?? (JsonSerializer.IsReflectionEnabledByDefault
        ? JsonSerializerOptions.Web
        : throw new InvalidOperationException(
            $"{typeof(T).Name} cannot be stored as JSON by reflection, which PublishTrimmed and PublishAot turn off. Set "
            + "BucketOptions.Serializer to a JsonValueSerializer with the Options of a JsonSerializerContext, or set both "
            + "properties to false."));

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Serialize(T value) => JsonSerializer.SerializeToUtf8Bytes(value, Options);

    /// <inheritdoc/>
    public T Deserialize(ReadOnlyMemory<byte> bytes) => JsonSerializer.Deserialize<T>(bytes.Span, Options)!;
}
