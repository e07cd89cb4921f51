using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using KvStore.Client.Values;

namespace KvStore.Client.Tables;

/// <summary>
/// Converts the documents of one type to a table's items and back. Thread-safe.
/// <para>Invariant: an empty set and an index's null key, which an item cannot hold, are left out and are read back.</para>
/// </summary>
internal sealed class ItemMapping(Type type, JsonSerializerOptions options)
{
    private static readonly ConditionalWeakTable<JsonPropertyInfo, JsonSerializerOptions> OptionsOfMember = [];

    private readonly JsonContracts _contracts = JsonContracts.Of(options);

    public JsonTypeInfo Contract => field ??= _contracts.For(type);

    public AttributeValues Values => field ??= new AttributeValues(_contracts);

    /// <summary>Writes a document's JSON as an item.</summary>
    public void WriteItem(Utf8JsonWriter json, ReadOnlyMemory<byte> document, KnownTable table)
    {
        using var parsed = JsonDocument.Parse(document);
        if (parsed.RootElement.ValueKind != JsonValueKind.Object)
            throw new ArgumentException($"An item must be a JSON object, and {type.Name} is none. Nothing was sent.");
        json.WriteStartObject();
        foreach (var member in parsed.RootElement.EnumerateObject())
        {
            var name = member.Name;
            var contract = Values.ContractOf(Contract, name);
            var isNullKey = member.Value.ValueKind == JsonValueKind.Null && table.KeyTypes.ContainsKey(name);
            var isEmptySet = member.Value.ValueKind == JsonValueKind.Array && member.Value.GetArrayLength() == 0
                && IsSet(AttributeValues.MemberOf(Contract, name));
            if (isNullKey || isEmptySet) continue;
            json.WritePropertyName(name);
            Values.Write(json, member.Value, contract);
        }
        json.WriteEndObject();
    }

    /// <summary>Returns an item as a document's JSON.</summary>
    public ReadOnlyMemory<byte> DocumentOf(JsonElement item, KnownTable table)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes);
        json.WriteStartObject();
        AttributeValues.WritePlainMembers(json, item);
        foreach (var member in Contract.Properties)
        {
            var isNullableKey = member.IsSetNullable && table.KeyTypes.ContainsKey(member.Name);
            if (!(isNullableKey || IsSet(member)) || item.TryGetProperty(member.Name, out _)) continue;
            json.WritePropertyName(member.Name);
            json.WriteRawValue(isNullableKey ? "null"u8 : "[]"u8);
        }
        json.WriteEndObject();
        json.Flush();
        return bytes.WrittenMemory;
    }

    /// <summary>Writes a value of a key or an expression, as the property that it belongs to would store it.</summary>
    public void WriteValue(Utf8JsonWriter json, object? value, JsonPropertyInfo? member)
    {
        var contract = value is null ? null : ContractOf(value.GetType(), member);
        var plain = contract is null ? default : JsonSerializer.SerializeToElement(value, contract);
        Values.Write(json, plain, contract);
    }

    /// <summary>Returns the type that a property has as a key: S, N or B.</summary>
    /// <exception cref="ArgumentException">There is no such property, or it cannot be a key.</exception>
    public string KeyTypeOf(string name)
    {
        var member = AttributeValues.MemberOf(Contract, name) ?? throw NoMember(Contract, name, "");
        var declared = Nullable.GetUnderlyingType(member.PropertyType) ?? member.PropertyType;
        var contract = ContractOf(declared, member);
        if (AttributeValues.IsBytes(contract)) return "B";
        // Only a converter's output shows whether it writes numbers. A class may not survive that without its constructor.
        if (contract.Kind == JsonTypeInfoKind.None && !declared.IsValueType) return "S";
        var kind = contract.Kind == JsonTypeInfoKind.None
            ? JsonSerializer.SerializeToElement(SampleOf(declared), contract).ValueKind
            : JsonValueKind.Object;
        return kind switch
        {
            JsonValueKind.Number => "N",
            JsonValueKind.String or JsonValueKind.Null => "S",
            _ => throw new ArgumentException(
                $"{name} cannot be a key, because it is not stored as a string, a number or bytes. Nothing was sent."),
        };
    }

    public static ArgumentException NoMember(JsonTypeInfo owner, string name, string advice) => new(
        $"{owner.Type.Name} has no property with the JSON name '{name}'. Nothing was sent. "
        + $"Use one of these: {string.Join(", ", owner.Properties.Select(member => member.Name))}.{advice}");

    private static bool IsSet(JsonPropertyInfo? member) =>
        member is { CustomConverter: null, Get: not null } && AttributeValues.IsSet(member.PropertyType);

    /// <summary>An enum's converter writes a number for a value without a name, such as 0.</summary>
    private static object SampleOf(Type type) =>
        type.IsEnum && Enum.GetValues(type) is { Length: > 0 } values
            ? values.GetValue(0)!
            : RuntimeHelpers.GetUninitializedObject(type);

    private JsonTypeInfo ContractOf(Type valueType, JsonPropertyInfo? member)
    {
        if (member is null || (member.CustomConverter is null && member.NumberHandling is null)) return _contracts.For(valueType);
        var ofMember = OptionsOfMember.GetValue(member, OptionsOf);
        var isDeclared = member.PropertyType.IsAssignableFrom(valueType) && member.CustomConverter?.CanConvert(valueType) != true;
        return ofMember.GetTypeInfo(isDeclared ? member.PropertyType : valueType);
    }

    private JsonSerializerOptions OptionsOf(JsonPropertyInfo member)
    {
        var copy = new JsonSerializerOptions(_contracts.Options)
        {
            NumberHandling = member.NumberHandling ?? _contracts.Options.NumberHandling,
        };
        if (member.CustomConverter is { } converter) copy.Converters.Insert(0, converter);
        copy.MakeReadOnly();
        return copy;
    }
}
