using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// A contract modifier. System.Text.Json writes the members that have no public setter, and skips them when it reads. This gives
/// them setters. A computed property gets none.
/// </summary>
internal static class MemberSetters
{
    public static void AddTo(JsonTypeInfo contract)
    {
        // An object with an element type, such as an F# option, is stored as that element, and its contract cannot be changed.
        if (contract is not { Kind: JsonTypeInfoKind.Object, ElementType: null }) return;
        UsePrivateConstructor(contract);
        foreach (var property in Skipped(contract)) property.Set = SetterOf(contract, property);
        var restored = contract.Properties.Where(IsRestored).Select(GetterField.Of).OfType<GetterField>().ToList();
        foreach (var property in Skipped(contract))
        {
            // A filtered view of a collection that another member restores would otherwise replace that collection.
            if (GetterField.Of(property) is { IsCache: false } source && !restored.Exists(other => other.Is(source.Field)))
                property.Set = SetterOfView(contract, property, source.Field);
        }
    }

    /// <summary>Whether a member is both written and read.</summary>
    public static bool IsRestored(JsonPropertyInfo property) =>
        property.Get is not null && (property.Set is not null || property.AssociatedParameter is not null);

    private static IEnumerable<JsonPropertyInfo> Skipped(JsonTypeInfo contract) =>
        contract.Properties.Where(property => property.Get is not null && !IsRestored(property));

    private static void UsePrivateConstructor(JsonTypeInfo contract)
    {
        var lacksConstructor = contract is { CreateObject: null, ConstructorAttributeProvider: null, Type.IsAbstract: false };
        if (!lacksConstructor) return;
        var constructor = contract.Type.GetConstructor(BindingFlags.Instance | BindingFlags.NonPublic, Type.EmptyTypes);
        if (constructor is not null) contract.CreateObject = () => constructor.Invoke(parameters: null);
    }

    private static Action<object, object?>? SetterOf(JsonTypeInfo contract, JsonPropertyInfo property)
    {
        if (property.AttributeProvider is PropertyInfo { SetMethod: not null } settable) return settable.SetValue;
        if (GetterField.Of(property) is not { IsReturned: true, Field: var target }) return null;

        // A cast between an enum and a number, or between numbers of one size, leaves no trace in the getter's code.
        if (target.FieldType.IsValueType && target.FieldType != property.PropertyType) return null;
        var collection = CollectionField.Of(contract, target, property.PropertyType);
        return (owner, value) =>
        {
            var isFilled = collection is not null && collection.TryFill(owner, value);
            if (!isFilled && (value is null || target.FieldType.IsInstanceOfType(value))) target.SetValue(owner, value);
        };
    }

    /// <summary>For a getter such as <c>_items.AsReadOnly()</c>. <see cref="HiddenState"/> checks the result.</summary>
    private static Action<object, object?>? SetterOfView(JsonTypeInfo contract, JsonPropertyInfo property, FieldInfo target) =>
        CollectionField.Of(contract, target, property.PropertyType) is { } collection
            ? (owner, value) => collection.TryFill(owner, value)
            : null;
}
