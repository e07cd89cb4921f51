using System.Collections.Specialized;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// A field whose collection a constructor creates. A read fills that collection if no other object can have it, because it may
/// have event handlers or views. Otherwise it fills a new one of the same kind. Thread-safe.
/// </summary>
internal sealed class CollectionField
{
    private readonly JsonTypeInfo _contract;
    private readonly FieldInfo _field;
    private readonly Fill _fill;

    /// <summary>Whether a parameterless constructor gives every object the same collection; null until it is known.</summary>
    private volatile StrongBox<bool>? _isAlwaysShared;

    private CollectionField(JsonTypeInfo contract, FieldInfo field, Fill fill)
    {
        _contract = contract;
        _field = field;
        _fill = fill;
    }

    /// <returns>False if the collection cannot take these items, and is unchanged.</returns>
    private delegate bool Fill(object collection, object? items, Func<object?> getOwn);

    /// <summary>Returns null unless the field's type is a collection to which a property's items can be added.</summary>
    public static CollectionField? Of(JsonTypeInfo contract, FieldInfo field, Type propertyType)
    {
        var collection = field.FieldType.GetInterfaces().Append(field.FieldType)
            .FirstOrDefault(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ICollection<>));
        if (collection?.GenericTypeArguments is not [var item]) return null;
        if (!typeof(IEnumerable<>).MakeGenericType(item).IsAssignableFrom(propertyType)) return null;
        var fill = typeof(CollectionField).GetMethod(nameof(TryFillWith), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(item).CreateDelegate<Fill>();
        return new CollectionField(contract, field, fill);
    }

    /// <summary>Replaces the items of an object's collection. Returns false if it has none that can be changed.</summary>
    public bool TryFill(object owner, object? items) =>
        _field.GetValue(owner) is { } collection && _fill(collection, items, () => GetOwn(owner, collection));

    private static bool TryFillWith<TItem>(object collection, object? items, Func<object?> getOwn)
    {
        if (collection is not ICollection<TItem> { IsReadOnly: false } || items is not IEnumerable<TItem> source) return false;
        if (getOwn() is not ICollection<TItem> target) return false;
        target.Clear();
        foreach (var item in source) target.Add(item);
        return true;
    }

    /// <summary>Returns a collection that only this object has, or null. Filling a static one would change all objects.</summary>
    private object? GetOwn(object owner, object collection)
    {
        // A setter that has run before may have assigned any collection to a field that is not read-only.
        var isFromConstructor = _field.IsInitOnly || collection is INotifyCollectionChanged;
        if (isFromConstructor && CollectionClass.Of(collection.GetType()).OwnsItems && !IsShared(owner, collection))
            return collection;
        var own = CollectionComparers.CreateLike(collection);
        if (own is not null) _field.SetValue(owner, own);
        return own;
    }

    /// <summary>Creates a second object in the same way, and looks whether it gets the same collection.</summary>
    private bool IsShared(object owner, object collection)
    {
        if (_contract.CreateObject is { } create)
        {
            _isAlwaysShared ??= new StrongBox<bool>(ReferenceEquals(_field.GetValue(create()), _field.GetValue(create())));
            return _isAlwaysShared.Value;
        }
        var constructor = (ConstructorInfo)_contract.ConstructorAttributeProvider!;
        var arguments = new object?[constructor.GetParameters().Length];
        foreach (var property in _contract.Properties)
        {
            if (property.AssociatedParameter is { IsMemberInitializer: false } parameter)
                arguments[parameter.Position] = property.Get?.Invoke(owner);
        }
        return ReferenceEquals(_field.GetValue(constructor.Invoke(arguments)), collection);
    }
}
