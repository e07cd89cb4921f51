using System.Buffers;
using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using KvStore.Client.Values;

namespace KvStore.Client.Tables;

/// <summary>
/// Converts the documents of one type to a table's items and back. Thread-safe.
/// <para>Invariant: an index's null key, which an item cannot hold, is left out, and is read as null.</para>
/// </summary>
internal sealed class ItemMapping(Type type, JsonSerializerOptions options)
{
    private readonly JsonContracts _contracts = JsonContracts.Of(options);

    private JsonTypeInfo Contract => field ??= _contracts.For(type);

    private AttributeValues Values => field ??= new AttributeValues(_contracts);

    /// <summary>The path of the item itself.</summary>
    public AttributePath Root { get; } = new("", type);

    public OperandWriter Operands => field ??= new OperandWriter(_contracts, Values);

    /// <summary>Returns the path of one of the item's own attributes.</summary>
    public AttributePath PathOf(string attribute) => Step(Root, attribute, mustBeDeclared: false);

    /// <summary>Returns the path of an object's member or of a dictionary's value.</summary>
    /// <exception cref="ArgumentException">The member must be declared, and is not.</exception>
    public AttributePath Step(AttributePath parent, string name, bool mustBeDeclared)
    {
        var owner = ContractOf(parent);
        var member = AttributeValues.MemberOf(owner, name);
        if (member is null && mustBeDeclared && owner is not null && IsClosed(owner))
            throw NoMember(owner, name, " Put the name of any other attribute in backticks.");
        var isFirst = parent.Name.Length == 0;
        var declared = owner?.Kind == JsonTypeInfoKind.Dictionary ? owner.ElementType : member?.PropertyType;
        return isFirst
            ? new AttributePath(name, declared, member) { Attribute = name }
            : new AttributePath($"{parent.Name}.{name}", declared, member);
    }

    /// <summary>Returns the path of a collection's element.</summary>
    public AttributePath ElementOf(AttributePath parent) =>
        new($"{parent.Name}[]", ContractOf(parent) is { Kind: JsonTypeInfoKind.Enumerable } owner ? owner.ElementType : null);

    /// <summary>Whether an item leaves out an attribute that has this value.</summary>
    public static bool IsLeftOut(AttributePath path, object? value, KnownTable table) => value switch
    {
        null => path.Attribute is { } name && table.KeyTypes.ContainsKey(name),
        IEnumerable elements and not string => AttributeValues.IsSet(path.Member) && !elements.Cast<object>().Any(),
        _ => false,
    };

    /// <summary>Writes a document's JSON as an item.</summary>
    public void WriteItem(Utf8JsonWriter json, ReadOnlyMemory<byte> document, KnownTable table)
    {
        using var parsed = JsonDocument.Parse(document);
        if (parsed.RootElement.ValueKind != JsonValueKind.Object)
            throw new ArgumentException($"An item must be a JSON object, and {type.Name} is none. Nothing was sent.");
        json.WriteStartObject();
        foreach (var member in parsed.RootElement.EnumerateObject())
        {
            var isNullKey = member.Value.ValueKind == JsonValueKind.Null && table.KeyTypes.ContainsKey(member.Name);
            if (!isNullKey) Values.WriteMember(json, member, Contract);
        }
        json.WriteEndObject();
    }

    /// <summary>Returns an item as a document's JSON.</summary>
    public ReadOnlyMemory<byte> DocumentOf(JsonElement item, KnownTable table)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes);
        json.WriteStartObject();
        Values.WritePlainMembers(json, item, Contract);
        foreach (var member in Contract.Properties)
        {
            var isNullableKey = member.IsSetNullable && table.KeyTypes.ContainsKey(member.Name);
            if (isNullableKey && !item.TryGetProperty(member.Name, out _)) json.WriteNull(member.Name);
        }
        json.WriteEndObject();
        json.Flush();
        return bytes.WrittenMemory;
    }

    /// <summary>Returns the type that a property has as a key: S, N or B.</summary>
    /// <exception cref="ArgumentException">There is no such property, or it cannot be a key.</exception>
    public string KeyTypeOf(string name)
    {
        var member = AttributeValues.MemberOf(Contract, name) ?? throw NoMember(Contract, name, "");
        var declared = Nullable.GetUnderlyingType(member.PropertyType) ?? member.PropertyType;
        var contract = Operands.ContractOf(new AttributePath(name, declared, member)) ?? _contracts.For(declared);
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

    /// <summary>Whether every attribute of such a value is one of its declared properties.</summary>
    private static bool IsClosed(JsonTypeInfo contract) =>
        contract is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
        && !contract.Properties.Any(member => member.IsExtensionData);

    private static ArgumentException NoMember(JsonTypeInfo owner, string name, string advice) => new(
        $"{owner.Type.Name} has no property with the JSON name '{name}'. Nothing was sent. "
        + $"Use one of these: {string.Join(", ", owner.Properties.Select(member => member.Name))}.{advice}");

    /// <summary>An enum's converter writes a number for a value without a name, such as 0.</summary>
    private static object SampleOf(Type type) =>
        type.IsEnum && Enum.GetValues(type) is { Length: > 0 } values
            ? values.GetValue(0)!
            : RuntimeHelpers.GetUninitializedObject(type);

    private JsonTypeInfo? ContractOf(AttributePath path) =>
        path is { Type: { } declared, Member: null or { CustomConverter: null } } ? _contracts.For(declared) : null;
}
