using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// Reads back a value whose type has passed the <see cref="ContractCheck"/>, and searches for a difference between the two: an
/// object of another type, a comparer, <see cref="HiddenState"/>, or a member that a constructor or a setter has changed. Used
/// for one search; not thread-safe.
/// </summary>
internal sealed class ValueCheck(JsonContracts contracts)
{
    /// <summary>The objects that contain the present one. Options with a reference handler allow cycles.</summary>
    private HashSet<object> Ancestors => field ??= new(ReferenceEqualityComparer.Instance);

    /// <param name="value">The value.</param>
    /// <param name="json">The value as it will be stored.</param>
    /// <param name="declared">The type as which it will be read.</param>
    /// <param name="member">The member that holds it.</param>
    public Loss? Find(object? value, byte[] json, Type declared, string member)
    {
        object? copy;
        try
        {
            copy = JsonSerializer.Deserialize(json, declared, contracts.Options);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Comparing the value with itself still finds a member of the wrong type, which is the more helpful cause.
            return Compare(value, value, declared, member)
                ?? new Loss(member, $"cannot be read back ({failure.Message.TrimEnd('.')})", "Let its type accept this value");
        }
        return Compare(value, copy, declared, member);
    }

    private static bool HasOwnConverter(JsonTypeInfo contract) =>
        contract.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly;

    private static Loss? CompareScalars(object value, object? copy, JsonTypeInfo contract, string member)
    {
        if (HasOwnConverter(contract)) return null;
        if (contract.Type == typeof(object) && value is not (JsonElement or JsonNode))
            return new Loss(
                member, $"holds a {TypeNames.Of(value.GetType())} as an object, which would be read as a JsonElement",
                "Declare it with its own type or as a JsonElement");
        if (value.Equals(copy)) return null;

        // Types such as byte[] and JsonElement do not compare their contents.
        var written = JsonSerializer.SerializeToUtf8Bytes(value, contract);
        var read = copy is null ? "null"u8 : JsonSerializer.SerializeToUtf8Bytes(copy, contract);
        return read.SequenceEqual(written) ? null : Changed(member);
    }

    private static Loss Changed(string member) => new(
        member, "would be read with another value",
        "Let constructors and setters keep the values that they get, and store the member even if it is null or a default");

    private static Loss NotStored(FieldInfo lost) =>
        new(TypeNames.Of(lost), "is not stored, and would be read with another value", "Mark it with [JsonInclude]");

    private static Loss Unlisted(Type actual, Type declared, string member) => new(
        member, $"holds a {TypeNames.Of(actual)}, which would be read as a {TypeNames.Of(declared)}",
        $"Add [JsonDerivedType(typeof({TypeNames.Of(actual)}), \"NAME\")] to {TypeNames.Of(declared)}");

    private Loss? Compare(object? value, object? copy, Type declared, string member)
    {
        var contract = contracts.For(declared);
        if (value is null) return copy is null || HasOwnConverter(contract) ? null : Changed(member);
        if (contract.Kind == JsonTypeInfoKind.None) return CompareScalars(value, copy, contract, member);
        if (copy is null) return Changed(member);
        if (!Ancestors.Add(value)) return null;
        var loss = contract.Kind == JsonTypeInfoKind.Object
            ? CompareObjects(value, copy, contract, member)
            : CompareCollections(value, copy, contract, member);
        Ancestors.Remove(value);
        return loss;
    }

    /// <summary>Checks a part of a value whose counterpart in the copy is not known.</summary>
    private Loss? FindAlone(object? value, Type declared, string member) =>
        Find(value, JsonSerializer.SerializeToUtf8Bytes(value, declared, contracts.Options), declared, member);

    private Loss? CompareObjects(object value, object copy, JsonTypeInfo contract, string member)
    {
        var isWrapper = contract.ElementType is not null;
        if (isWrapper) return null;
        var actual = value.GetType();
        if (actual != contract.Type)
        {
            var isListed = contract.PolymorphismOptions?.DerivedTypes
                .Any(derived => derived.DerivedType == actual && derived.TypeDiscriminator is not null);
            if (isListed != true) return Unlisted(actual, contract.Type, member);
            contract = contracts.For(actual);
        }
        if (copy.GetType() != actual) return Changed(member);
        foreach (var (property, name) in contracts.CheckedMembersOf(contract))
        {
            var held = property.Get!(value);

            // A read creates the dictionary of extension data only if it has entries.
            var loss = property.IsExtensionData
                ? FindAlone(held, property.PropertyType, name)
                : Compare(held, property.Get(copy), property.PropertyType, name);
            if (loss is not null) return loss;
        }
        return contracts.HiddenStateOf(contract).FindLost(value, copy) is { } lost ? NotStored(lost) : null;
    }

    private Loss? CompareCollections(object value, object copy, JsonTypeInfo contract, string member)
    {
        if (CollectionComparers.CustomOf(value) is { } comparer
            && !CollectionComparers.AreAlike(comparer, CollectionComparers.CustomOf(copy)))
            return new Loss(
                member, "has a comparer, and would be read with the default one",
                "Let the class create the collection, in a property without a setter");
        if (CollectionClass.Of(value.GetType()).FindLost(value, copy) is { } beside) return beside;
        if (value is not IEnumerable items || copy is not IEnumerable copies) return null;
        var pairs = CollectionItems.Pair(items, copies, isDictionary: contract.Kind == JsonTypeInfoKind.Dictionary);
        if (pairs is null) return Changed(member);
        var type = contract.ElementType!;
        foreach (var (item, counterpart, isPaired) in pairs)
        {
            var loss = isPaired ? Compare(item, counterpart, type, member) : FindAlone(item, type, member);
            if (loss is not null) return loss;
        }
        return null;
    }
}
