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
/// <para>Invariant: a property with an empty set is left out, as after an update that empties it, and is read as empty.</para>
/// </summary>
internal sealed class AttributeValues(JsonContracts contracts)
{
    private const string SortableDuration = @"dddddddd\.hh\:mm\:ss\.fffffff";

    private static readonly FrozenSet<Type> SetTypes =
    [
        typeof(HashSet<>), typeof(SortedSet<>), typeof(ISet<>), typeof(IReadOnlySet<>),
        typeof(ImmutableHashSet<>), typeof(ImmutableSortedSet<>), typeof(IImmutableSet<>),
    ];

    public static bool IsSet(JsonPropertyInfo? member) =>
        member is { CustomConverter: null, Get: not null } && IsSet(member.PropertyType);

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

    /// <summary>Writes the attributes of an item or a map as the members of plain JSON.</summary>
    public void WritePlainMembers(Utf8JsonWriter json, JsonElement attributes, JsonTypeInfo? contract)
    {
        foreach (var member in attributes.EnumerateObject())
        {
            json.WritePropertyName(member.Name);
            WritePlain(json, member.Value, ContractOf(contract, member.Name));
        }
        foreach (var member in contract?.Properties ?? [])
        {
            if (!IsSet(member) || attributes.TryGetProperty(member.Name, out _)) continue;
            json.WriteStartArray(member.Name);
            json.WriteEndArray();
        }
    }

    /// <summary>Writes a member of plain JSON as an attribute, unless it is an empty set.</summary>
    public void WriteMember(Utf8JsonWriter json, JsonProperty member, JsonTypeInfo? owner)
    {
        var isEmptyArray = member.Value.ValueKind == JsonValueKind.Array && member.Value.GetArrayLength() == 0;
        if (isEmptyArray && IsSet(MemberOf(owner, member.Name))) return;
        json.WritePropertyName(member.Name);
        Write(json, member.Value, ContractOf(owner, member.Name));
    }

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

    private static bool IsSet(Type type) => type.IsGenericType && SetTypes.Contains(type.GetGenericTypeDefinition());

    /// <summary>Returns null if an application's converter writes the type, whose format must stay as it is.</summary>
    private static Type? StandardTypeOf(JsonTypeInfo? contract)
    {
        if (contract is not null && Nullable.GetUnderlyingType(contract.Type) is { } underlying)
            contract = contract.Options.GetTypeInfo(underlying);
        return contract?.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly ? contract.Type : null;
    }

    /// <summary>Times get a fixed width, because 10:00:00Z would sort after 10:00:00.5Z, and 1 day before 12 hours.</summary>
    private static string TextOf(JsonElement text, JsonTypeInfo? contract)
    {
        var type = StandardTypeOf(contract);
        if (type == typeof(DateTime)) return text.GetDateTime().ToString("O", CultureInfo.InvariantCulture);
        if (type == typeof(DateTimeOffset)) return text.GetDateTimeOffset().ToString("O", CultureInfo.InvariantCulture);
        if (type != typeof(TimeSpan)) return text.GetString()!;
        var duration = TimeSpan.Parse(text.GetString()!, CultureInfo.InvariantCulture);
        return duration < TimeSpan.Zero ? text.GetString()! : duration.ToString(SortableDuration, CultureInfo.InvariantCulture);
    }

    private static void WriteArray(Utf8JsonWriter json, JsonElement array, Action<JsonElement> write)
    {
        json.WriteStartArray();
        foreach (var element in array.EnumerateArray()) write(element);
        json.WriteEndArray();
    }

    private static bool AreAll(JsonElement array, JsonValueKind kind) =>
        array.GetArrayLength() > 0 && array.EnumerateArray().All(element => element.ValueKind == kind);

    /// <summary>Returns the contract of an object's member or a dictionary's value; null if it is not known.</summary>
    private JsonTypeInfo? ContractOf(JsonTypeInfo? owner, string name) => owner?.Kind == JsonTypeInfoKind.Dictionary
        ? ElementOf(owner)
        : MemberOf(owner, name) is { CustomConverter: null } member ? contracts.For(member.PropertyType) : null;

    private JsonTypeInfo? ElementOf(JsonTypeInfo? collection) => collection?.ElementType is { } type ? contracts.For(type) : null;

    /// <summary>Writes a typed value as plain JSON. Bytes become Base64, and sets become arrays.</summary>
    private void WritePlain(Utf8JsonWriter json, JsonElement attribute, JsonTypeInfo? contract)
    {
        var typed = attribute.EnumerateObject().First();
        var value = typed.Value;
        if (typed.NameEquals("N"u8)) json.WriteRawValue(value.GetString()!);
        else if (typed.NameEquals("NULL"u8)) json.WriteNullValue();
        else if (typed.NameEquals("L"u8)) WriteArray(json, value, element => WritePlain(json, element, ElementOf(contract)));
        else if (typed.NameEquals("NS"u8)) WriteArray(json, value, number => json.WriteRawValue(number.GetString()!));
        else if (!typed.NameEquals("M"u8)) value.WriteTo(json);
        else
        {
            json.WriteStartObject();
            WritePlainMembers(json, value, contract);
            json.WriteEndObject();
        }
    }

    private void WriteMap(Utf8JsonWriter json, JsonElement map, JsonTypeInfo? contract)
    {
        json.WriteStartObject("M"u8);
        foreach (var member in map.EnumerateObject()) WriteMember(json, member, contract);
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
