using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// A contract modifier. System.Text.Json writes the members that have no public setter, and skips them when it reads. This gives
/// them setters. A computed property gets none.
/// </summary>
internal static class MemberSetters
{
    private delegate bool Fill(object? collection, object? items);

    public static void AddTo(JsonTypeInfo contract)
    {
        // An object with an element type, such as an F# option, is stored as that element, and its contract cannot be changed.
        if (contract is not { Kind: JsonTypeInfoKind.Object, ElementType: null }) return;
        UsePrivateConstructor(contract);
        foreach (var property in Skipped(contract)) property.Set = SetterOf(property);
        var restored = contract.Properties.Where(IsRestored).Select(GetterField.Of).OfType<GetterField>().ToList();
        foreach (var property in Skipped(contract))
        {
            // A filtered view of a collection that another member restores would otherwise replace that collection.
            if (GetterField.Of(property) is { IsCache: false } source && !restored.Exists(other => other.Is(source.Field)))
                property.Set = SetterOfView(property, source.Field);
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

    private static Action<object, object?>? SetterOf(JsonPropertyInfo property)
    {
        if (property.AttributeProvider is PropertyInfo { SetMethod: not null } settable) return settable.SetValue;
        if (GetterField.Of(property) is not { IsReturned: true, Field: var target }) return null;

        // A cast between an enum and a number, or between numbers of one size, leaves no trace in the getter's code.
        if (target.FieldType.IsValueType && target.FieldType != property.PropertyType) return null;
        var fill = FillOf(target.FieldType, property.PropertyType);
        return (owner, value) =>
        {
            // The collection that the constructor has created may have a comparer or event handlers.
            var isFilled = fill is not null && fill(target.GetValue(owner), value);
            if (!isFilled && (value is null || target.FieldType.IsInstanceOfType(value))) target.SetValue(owner, value);
        };
    }

    /// <summary>For a getter such as <c>_items.AsReadOnly()</c>. <see cref="HiddenState"/> checks the result.</summary>
    private static Action<object, object?>? SetterOfView(JsonPropertyInfo property, FieldInfo target) =>
        FillOf(target.FieldType, property.PropertyType) is { } fill
            ? (owner, value) => fill(target.GetValue(owner), value)
            : null;

    /// <summary>Returns null unless the field's type is a collection to which the property's items can be added.</summary>
    private static Fill? FillOf(Type fieldType, Type propertyType)
    {
        var collection = fieldType.GetInterfaces().Append(fieldType)
            .FirstOrDefault(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ICollection<>));
        if (collection?.GenericTypeArguments is not [var item]) return null;
        if (!typeof(IEnumerable<>).MakeGenericType(item).IsAssignableFrom(propertyType)) return null;
        return typeof(MemberSetters).GetMethod(nameof(TryFill), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(item).CreateDelegate<Fill>();
    }

    private static bool TryFill<TItem>(object? collection, object? items)
    {
        if (collection is not ICollection<TItem> { IsReadOnly: false } target || items is not IEnumerable<TItem> source)
            return false;
        target.Clear();
        foreach (var item in source) target.Add(item);
        return true;
    }
}
