using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using KvStore.Client.Values;

namespace KvStore.Client.Tables;

/// <summary>
/// Converts between plain JSON and DynamoDB's typed values, such as <c>{"N": "7"}</c>. JSON has no bytes, sets or times, so they
/// are recognized by their .NET types. Thread-safe.
/// </summary>
internal sealed class AttributeValues(JsonContracts contracts)
{
    private static readonly FrozenSet<Type> SetTypes =
    [
        typeof(HashSet<>), typeof(SortedSet<>), typeof(ISet<>), typeof(IReadOnlySet<>),
        typeof(ImmutableHashSet<>), typeof(ImmutableSortedSet<>), typeof(IImmutableSet<>),
    ];

    public static bool IsSet(Type type) => type.IsGenericType && SetTypes.Contains(type.GetGenericTypeDefinition());

    public static bool IsBytes(JsonTypeInfo? contract) => StandardTypeOf(contract) == typeof(byte[]);

    public static JsonPropertyInfo? MemberOf(JsonTypeInfo? contract, string name)
    {
        if (contract?.Kind != JsonTypeInfoKind.Object) return null;
        for (var i = 0; i < contract.Properties.Count; i++)
        {
            if (contract.Properties[i].Name == name) return contract.Properties[i];
        }
        return null;
    }

    /// <summary>Writes a typed value as plain JSON. Bytes become Base64, and sets become arrays.</summary>
    public static void WritePlain(Utf8JsonWriter json, JsonElement attribute)
    {
        var typed = attribute.EnumerateObject().First();
        var value = typed.Value;
        if (typed.NameEquals("N"u8)) json.WriteRawValue(value.GetString()!);
        else if (typed.NameEquals("NULL"u8)) json.WriteNullValue();
        else if (typed.NameEquals("L"u8)) WriteArray(json, value, element => WritePlain(json, element));
        else if (typed.NameEquals("NS"u8)) WriteArray(json, value, number => json.WriteRawValue(number.GetString()!));
        else if (!typed.NameEquals("M"u8)) value.WriteTo(json);
        else
        {
            json.WriteStartObject();
            WritePlainMembers(json, value);
            json.WriteEndObject();
        }
    }

    public static void WritePlainMembers(Utf8JsonWriter json, JsonElement attributes)
    {
        foreach (var member in attributes.EnumerateObject())
        {
            json.WritePropertyName(member.Name);
            WritePlain(json, member.Value);
        }
    }

    /// <summary>Returns the contract of an object's member or a dictionary's value; null if it is not known.</summary>
    public JsonTypeInfo? ContractOf(JsonTypeInfo? owner, string name) => owner?.Kind == JsonTypeInfoKind.Dictionary
        ? ElementOf(owner)
        : MemberOf(owner, name) is { CustomConverter: null } member ? contracts.For(member.PropertyType) : null;

    public JsonTypeInfo? ElementOf(JsonTypeInfo? collection) => collection?.ElementType is { } type ? contracts.For(type) : null;

    /// <summary>Writes plain JSON as a typed value.</summary>
    /// <param name="json">The output.</param>
    /// <param name="value">The plain JSON.</param>
    /// <param name="contract">The contract that has written it; null if it is not known.</param>
    public void Write(Utf8JsonWriter json, JsonElement value, JsonTypeInfo? contract)
    {
        json.WriteStartObject();
        switch (value.ValueKind)
        {
            case JsonValueKind.String:
                json.WriteString(IsBytes(contract) ? "B"u8 : "S"u8, TextOf(value, contract));
                break;
            case JsonValueKind.Number:
                json.WriteString("N"u8, value.GetRawText());
                break;
            case JsonValueKind.True or JsonValueKind.False:
                json.WriteBoolean("BOOL"u8, value.GetBoolean());
                break;
            case JsonValueKind.Array:
                WriteElements(json, value, contract);
                break;
            case JsonValueKind.Object:
                WriteMap(json, value, contract);
                break;
            default:
                json.WriteBoolean("NULL"u8, true);
                break;
        }
        json.WriteEndObject();
    }

    /// <summary>Returns null if an application's converter writes the type, whose format must stay as it is.</summary>
    private static Type? StandardTypeOf(JsonTypeInfo? contract) =>
        contract?.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly ? contract.Type : null;

    /// <summary>JSON omits the trailing zeros of a time, so 10:00:00Z would sort after 10:00:00.5Z.</summary>
    private static string TextOf(JsonElement text, JsonTypeInfo? contract)
    {
        var type = StandardTypeOf(contract);
        if (type == typeof(DateTime)) return text.GetDateTime().ToString("O", CultureInfo.InvariantCulture);
        if (type == typeof(DateTimeOffset)) return text.GetDateTimeOffset().ToString("O", CultureInfo.InvariantCulture);
        return text.GetString()!;
    }

    private static void WriteArray(Utf8JsonWriter json, JsonElement array, Action<JsonElement> write)
    {
        json.WriteStartArray();
        foreach (var element in array.EnumerateArray()) write(element);
        json.WriteEndArray();
    }

    private static bool AreAll(JsonElement array, JsonValueKind kind) =>
        array.GetArrayLength() > 0 && array.EnumerateArray().All(element => element.ValueKind == kind);

    private void WriteMap(Utf8JsonWriter json, JsonElement map, JsonTypeInfo? contract)
    {
        json.WriteStartObject("M"u8);
        foreach (var member in map.EnumerateObject())
        {
            json.WritePropertyName(member.Name);
            Write(json, member.Value, ContractOf(contract, member.Name));
        }
        json.WriteEndObject();
    }

    /// <summary>DynamoDB's sets cannot be empty, and hold only strings, numbers or bytes. Any other set becomes a list.</summary>
    private void WriteElements(Utf8JsonWriter json, JsonElement array, JsonTypeInfo? contract)
    {
        var isSet = contract is not null && IsSet(contract.Type);
        var elements = ElementOf(contract);
        if (isSet && AreAll(array, JsonValueKind.String))
        {
            json.WritePropertyName(IsBytes(elements) ? "BS"u8 : "SS"u8);
            WriteArray(json, array, text => json.WriteStringValue(TextOf(text, elements)));
        }
        else if (isSet && AreAll(array, JsonValueKind.Number))
        {
            json.WritePropertyName("NS"u8);
            WriteArray(json, array, number => json.WriteStringValue(number.GetRawText()));
        }
        else
        {
            json.WritePropertyName("L"u8);
            WriteArray(json, array, element => Write(json, element, elements));
        }
    }
}
