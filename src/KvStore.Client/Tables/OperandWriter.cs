using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using KvStore.Client.Values;

namespace KvStore.Client.Tables;

/// <summary>
/// Writes the values of keys and expressions as the properties that they belong to would store them. In its own form, a value
/// could fail a comparison that should hold, or leave an item that cannot be read. Thread-safe.
/// </summary>
internal sealed class OperandWriter(JsonContracts contracts, AttributeValues values)
{
    private static readonly ConditionalWeakTable<JsonPropertyInfo, JsonSerializerOptions> OptionsOfMember = [];

    /// <exception cref="ArgumentException">The path's type cannot hold the value.</exception>
    /// <exception cref="NotSupportedException">A read would not return the value.</exception>
    public void Write(Utf8JsonWriter json, object? value, AttributePath path)
    {
        var contract = ContractOf(path) ?? (value is null ? null : contracts.For(value.GetType()));
        values.Write(json, contract is null ? default : JsonOf(value, contract, path.Name), contract);
    }

    /// <summary>Returns the contract that writes a path's values; null if it takes values of any type.</summary>
    public JsonTypeInfo? ContractOf(AttributePath path)
    {
        if (path.Type is null || path.Type == typeof(object)) return null;
        var options = path.Member is { CustomConverter: not null } or { NumberHandling: not null }
            ? OptionsOfMember.GetValue(path.Member, OptionsOf)
            : contracts.Options;
        return options.GetTypeInfo(path.Type);
    }

    private JsonElement JsonOf(object? value, JsonTypeInfo contract, string path)
    {
        var typed = contract.Type.IsInstanceOfType(value) ? value : Converted(value, contract, path);
        var bytes = JsonSerializer.SerializeToUtf8Bytes(typed, contract);
        var hasOwnConverter = contract.Options != contracts.Options;
        if (!hasOwnConverter && typed is not null)
        {
            var loss = contracts.LossOf(contract.Type) ?? new ValueCheck(contracts).Find(typed, bytes, contract.Type, path);
            loss?.Throw(contract.Type);
        }
        return JsonElement.Parse(bytes);
    }

    /// <summary>Converts a value of another type through its JSON, such as a long to an int, or an array to a list.</summary>
    private object? Converted(object? value, JsonTypeInfo contract, string path)
    {
        // JSON with an offset would be read as a local time.
        var isDateTime = contract.Type == typeof(DateTime) || contract.Type == typeof(DateTime?);
        if (value is DateTimeOffset time && isDateTime) return time.UtcDateTime;
        try
        {
            return JsonSerializer.Deserialize(TextOf(value, contract, path), contract);
        }
        catch (JsonException problem)
        {
            throw new ArgumentException(
                $"{path} holds values of type {TypeNames.Of(contract.Type)}, and cannot hold "
                + $"{(value is null ? "null" : $"this {TypeNames.Of(value.GetType())}")}. Nothing was sent. Convert the value.",
                problem);
        }
    }

    /// <summary>Each element is written as the collection's own would be, so that one of a derived type keeps its type.</summary>
    private string TextOf(object? value, JsonTypeInfo contract, string path)
    {
        if (value is null) return "null";
        var own = contracts.For(value.GetType());
        var areCollections = own.Kind == JsonTypeInfoKind.Enumerable && contract.Kind == JsonTypeInfoKind.Enumerable;
        if (!areCollections || contract.ElementType == typeof(object)) return JsonSerializer.Serialize(value, own);
        var elements = contract.Options.GetTypeInfo(contract.ElementType!);
        var texts = ((IEnumerable)value).Cast<object?>().Select(element => JsonOf(element, elements, path).GetRawText());
        return $"[{string.Join(',', texts)}]";
    }

    private JsonSerializerOptions OptionsOf(JsonPropertyInfo member)
    {
        var copy = new JsonSerializerOptions(contracts.Options)
        {
            NumberHandling = member.NumberHandling ?? contracts.Options.NumberHandling,
        };
        if (member.CustomConverter is { } converter) copy.Converters.Insert(0, converter);
        copy.MakeReadOnly();
        return copy;
    }
}
