using System.Collections;
using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// Searches a value whose type has passed the <see cref="ContractCheck"/> for what a read would not return: an object of
/// another type than the declared one, a comparer, or <see cref="HiddenState"/>. Used for one search; not thread-safe.
/// </summary>
internal sealed class ValueCheck(JsonContracts contracts)
{
    private static readonly ConcurrentDictionary<Type, Loss?> BesideItems = [];

    /// <summary>The objects that contain the present one. Options with a reference handler allow cycles.</summary>
    private HashSet<object> Ancestors => field ??= new(ReferenceEqualityComparer.Instance);

    /// <param name="value">The value.</param>
    /// <param name="declared">The type as which it will be read.</param>
    /// <param name="member">The member that holds it.</param>
    /// <param name="keepsComparer">Whether the member's owner is known to restore the comparer of this collection.</param>
    public Loss? Find(object? value, Type declared, string member, bool keepsComparer = false)
    {
        if (value is null) return null;
        var contract = contracts.For(declared);
        if (contract.Kind == JsonTypeInfoKind.None) return FindInUntyped(value, contract, member);
        if (!keepsComparer && CollectionComparers.CustomOf(value) is not null)
            return new Loss(
                member, "has a comparer, and would be read with the default one",
                "Let the class create the collection, in a property without a setter");
        if (!Ancestors.Add(value)) return null;
        var loss = contract.Kind == JsonTypeInfoKind.Object
            ? FindInObject(value, contract, member)
            : FindInCollection(value, contract, member);
        Ancestors.Remove(value);
        return loss;
    }

    private static Loss? FindInUntyped(object value, JsonTypeInfo contract, string member)
    {
        var hasOwnConverter = contract.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly;
        var isReadAsWritten = value is JsonElement or System.Text.Json.Nodes.JsonNode;
        return contract.Type != typeof(object) || hasOwnConverter || isReadAsWritten
            ? null
            : new Loss(
                member, $"holds a {TypeNames.Of(value.GetType())} as an object, which would be read as a JsonElement",
                "Declare it with its own type or as a JsonElement");
    }

    private static IEnumerable ItemsOf(IEnumerable collection, JsonTypeInfo contract) =>
        contract.Kind != JsonTypeInfoKind.Dictionary ? collection
        : collection is IDictionary dictionary ? dictionary.Values
        : collection.Cast<object>().Select(pair => pair.GetType().GetProperty(nameof(DictionaryEntry.Value))!.GetValue(pair));

    private bool NeedsCheck(Type type) => type == typeof(object) || contracts.For(type).Kind != JsonTypeInfoKind.None;

    private Loss? FindInObject(object value, JsonTypeInfo contract, string member)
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
        foreach (var property in contract.Properties)
        {
            var isChecked = MemberSetters.IsRestored(property) && property.CustomConverter is null
                && NeedsCheck(property.PropertyType);
            if (!isChecked) continue;
            var held = property.Get!(value);
            var keepsComparer = CollectionComparers.CustomOf(held) is { } comparer
                && CollectionComparers.AreAlike(comparer, ComparerAfterRead(value, contract, property));
            if (Find(held, property.PropertyType, TypeNames.Of(property), keepsComparer) is { } loss) return loss;
        }
        return contracts.HiddenStateOf(contract).FindLost(value) is { } lost
            ? new Loss(TypeNames.Of(lost), "is not stored, and would be read with another value", "Mark it with [JsonInclude]")
            : null;
    }

    private static object? ComparerAfterRead(object owner, JsonTypeInfo contract, JsonPropertyInfo property)
    {
        var copy = JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(owner, contract), contract)!;
        return CollectionComparers.CustomOf(property.Get!(copy));
    }

    private static Loss Unlisted(Type actual, Type declared, string member) => new(
        member, $"holds a {TypeNames.Of(actual)}, which would be read as a {TypeNames.Of(declared)}",
        $"Add [JsonDerivedType(typeof({TypeNames.Of(actual)}), \"NAME\")] to {TypeNames.Of(declared)}");

    private Loss? FindInCollection(object value, JsonTypeInfo contract, string member)
    {
        if (BesideItems.GetOrAdd(value.GetType(), ContractCheck.FindBesideItems) is { } beside) return beside;
        if (value is not IEnumerable collection || !NeedsCheck(contract.ElementType!)) return null;
        foreach (var item in ItemsOf(collection, contract))
        {
            if (Find(item, contract.ElementType!, member) is { } loss) return loss;
        }
        return null;
    }
}
