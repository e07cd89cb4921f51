using System.Collections.Concurrent;
using System.Reflection;

namespace KvStore.Client.Values;

/// <summary>Finds the comparers of the framework's collections, which JSON does not store. Thread-safe.</summary>
internal static class CollectionComparers
{
    private static readonly ConcurrentDictionary<Type, Source?> Sources = [];

    /// <summary>Whether two collections compare their items in the same way.</summary>
    public static bool AreAlike(object collection, object copy)
    {
        var comparer = CustomOf(collection);
        var other = CustomOf(copy);

        // A constructor may create a new comparer each time, and few comparers override Equals.
        return Equals(comparer, other) || HiddenState.AreEqualComparers(comparer, other);
    }

    /// <summary>Creates a collection of the same type and with the same comparer; null if no constructor can.</summary>
    public static object? CreateLike(object collection)
    {
        var type = collection.GetType();
        if (CustomOf(collection) is { } comparer && type.GetConstructor([comparer.GetType()]) is { } withComparer)
            return withComparer.Invoke([comparer]);
        return type.GetConstructor(Type.EmptyTypes)?.Invoke(parameters: null);
    }

    /// <summary>Returns a collection's comparer, or null if it has none or behaves like one with the default.</summary>
    private static object? CustomOf(object? collection)
    {
        if (collection is null || Sources.GetOrAdd(collection.GetType(), SourceOf) is not { } source) return null;
        if (source.IsWrapper) return CustomOf(source.Property.GetValue(collection));
        var comparer = source.Property.GetValue(collection);
        var isOrdinalEquality = source.Default is EqualityComparer<string> && StringComparer.Ordinal.Equals(comparer);
        return isOrdinalEquality || Equals(comparer, source.Default) ? null : comparer;
    }

    /// <summary>A class of the application has the comparer of the framework's class from which it derives.</summary>
    private static Source? SourceOf(Type collection)
    {
        if (collection.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) != true)
            return collection.BaseType is { } parent ? SourceOf(parent) : null;

        // ReadOnlyDictionary and ReadOnlySet expose the collection that they wrap to their derived classes.
        const BindingFlags Protected = BindingFlags.Instance | BindingFlags.NonPublic;
        if ((collection.GetProperty("Dictionary", Protected) ?? collection.GetProperty("Set", Protected)) is { } wrapped)
            return new Source(wrapped, Default: null) { IsWrapper = true };

        // Hashtable does the same with its comparer, which is null by default.
        if (collection.GetProperty("EqualityComparer", Protected) is { } untyped) return new Source(untyped, Default: null);
        var property = collection.GetProperty("Comparer") ?? collection.GetProperty("KeyComparer");
        if (property?.PropertyType.GenericTypeArguments is not [var key]) return null;
        var sorts = property.PropertyType.GetGenericTypeDefinition() == typeof(IComparer<>);
        var defaults = (sorts ? typeof(Comparer<>) : typeof(EqualityComparer<>)).MakeGenericType(key);
        return new Source(property, defaults.GetProperty(nameof(Comparer<>.Default))?.GetValue(null));
    }

    private sealed record Source(PropertyInfo Property, object? Default)
    {
        /// <summary>Whether the property returns another collection instead of a comparer.</summary>
        public bool IsWrapper { get; init; }
    }
}
