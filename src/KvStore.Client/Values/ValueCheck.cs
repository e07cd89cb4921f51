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
        try
        {
            return Compare(value, JsonSerializer.Deserialize(json, declared, contracts.Options), declared, member);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Comparing the value with itself still finds a member of the wrong type, which is the more helpful cause.
            Ancestors.Clear();
            return Compare(value, value, declared, member)
                ?? new Loss(member, $"cannot be read back ({failure.Message.TrimEnd('.')})", "Let its type accept this value");
        }
    }

    private static bool HasOwnConverter(JsonTypeInfo contract) =>
        contract.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly;

    private static Loss? CompareScalars(object value, object? copy, JsonTypeInfo contract, string member)
    {
        if (HasOwnConverter(contract)) return null;
        if (contract.Type == typeof(object) && value is not JsonElement)
            return new Loss(
                member, $"holds a {TypeNames.Of(value.GetType())} as an object, which would be read as a JsonElement",
                "Declare it with its own type or as a JsonElement");
        if (value.Equals(copy)) return null;
        if (contract.Options.PropertyNameCaseInsensitive && HasSimilarNames(value as JsonNode))
            return new Loss(
                member, "has names that differ only in case, which these JSON options cannot read into a JsonObject",
                "Declare it as a JsonElement");

        // These types do not compare their contents, and a string may have an unpaired surrogate.
        var isComparedAsJson = value is string or byte[] or Memory<byte> or ReadOnlyMemory<byte>
            or JsonElement or JsonNode or JsonDocument;
        if (copy is null || !isComparedAsJson) return Changed(member);
        var written = JsonSerializer.SerializeToUtf8Bytes(value, contract);
        var read = JsonSerializer.SerializeToUtf8Bytes(copy, contract);
        return read.SequenceEqual(written) ? null : Changed(member);
    }

    private static bool HasSimilarNames(JsonNode? node) => node switch
    {
        JsonArray items => items.Any(HasSimilarNames),
        JsonObject members => members.DistinctBy(one => one.Key, StringComparer.OrdinalIgnoreCase).Count() < members.Count
            || members.Any(one => HasSimilarNames(one.Value)),
        _ => false,
    };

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

    /// <summary>Compares F# options, which JSON stores as their values.</summary>
    private Loss? CompareOptions(object value, object copy, Type wrapped, string member)
    {
        var content = value.GetType().GetProperty("Value")!;
        if (IsNone(value) || IsNone(copy)) return IsNone(value) == IsNone(copy) ? null : Changed(member);
        return Compare(content.GetValue(value), content.GetValue(copy), wrapped, member);

        // The None of a reference type is null, and that of a value type is its default.
        static bool IsNone(object option) =>
            option.GetType().IsValueType && option.Equals(Activator.CreateInstance(option.GetType()));
    }

    private Loss? CompareObjects(object value, object copy, JsonTypeInfo contract, string member)
    {
        if (contract.ElementType is { } wrapped) return CompareOptions(value, copy, wrapped, member);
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
            if (property.IsExtensionData && held is IEnumerable entries && !entries.Cast<object>().Any()) continue;
            if (Compare(held, property.Get(copy), property.PropertyType, name) is { } loss) return loss;
        }
        return contracts.HiddenStateOf(contract).FindLost(value, copy) is { } lost ? NotStored(lost) : null;
    }

    private Loss? CompareCollections(object value, object copy, JsonTypeInfo contract, string member)
    {
        if (!CollectionComparers.AreAlike(value, copy))
            return new Loss(
                member, "has a comparer, and would be read with another one",
                "Let the class create the collection, in a property without a setter");
        if (CollectionClass.Of(value.GetType()).FindLost(value, copy) is { } beside) return beside;
        if (CollectionItems.Pair(value, copy, contract) is not { } pairs)
        {
            return CollectionClass.Of(value.GetType()).IsCounted
                ? Changed(member)
                : new Loss(member, "yields other items each time, so they cannot be checked", "Store it as a list");
        }
        foreach (var (item, counterpart, declared) in pairs)
        {
            if (Compare(item, counterpart, declared, member) is { } loss) return loss;
        }
        return null;
    }
}
