using System.Text.Json;
using KvStore.Client.Values;

namespace KvStore.Client;

/// <summary>
/// Stores values as JSON, with System.Text.Json. It also stores public fields, and restores properties that have no public
/// setter. It refuses to write a value that a read would not return. Thread-safe.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="options">The options; null for <see cref="JsonSerializerOptions.Web"/>. A trimmed program passes the
/// options of its <c>JsonSerializerContext</c>.</param>
public sealed class JsonValueSerializer<T>(JsonSerializerOptions? options = null) : IValueSerializer<T>
{
    private JsonContracts Contracts => field ??= JsonContracts.Of(Options);

    private JsonSerializerOptions Options => options ?? (JsonSerializer.IsReflectionEnabledByDefault
        ? JsonSerializerOptions.Web
        : throw new InvalidOperationException(
            $"{typeof(T).Name} cannot be stored as JSON by reflection, which PublishTrimmed and PublishAot turn off. Set "
            + "BucketOptions.Serializer to a JsonValueSerializer with the Options of a JsonSerializerContext, or set both "
            + "properties to false."));

    /// <inheritdoc/>
    /// <exception cref="NotSupportedException">A read would not return this value. The message names the member.</exception>
    public ReadOnlyMemory<byte> Serialize(T value)
    {
        Contracts.LossOf(typeof(T))?.Throw(typeof(T));
        var bytes = JsonSerializer.SerializeToUtf8Bytes(value, Contracts.Options);
        new ValueCheck(Contracts).Find(value, bytes, typeof(T), TypeNames.Of(typeof(T)))?.Throw(typeof(T));
        return bytes;
    }

    /// <inheritdoc/>
    public T Deserialize(ReadOnlyMemory<byte> bytes)
    {
        // Stored values of a type that cannot be written must stay readable. The given options skip what they cannot set.
        var isWritable = Contracts.LossOf(typeof(T)) is null;
        return JsonSerializer.Deserialize<T>(bytes.Span, isWritable ? Contracts.Options : Options)!;
    }
}
