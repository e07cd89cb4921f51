using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// The fields of a type that no stored member returns directly. Such a field may be set by a constructor or a setter, or may be
/// lost. Only the comparison of a value with its copy shows which. Immutable.
/// </summary>
internal sealed class HiddenState
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly JsonTypeInfo _contract;

    public HiddenState(JsonTypeInfo contract)
    {
        _contract = contract;
        Fields = [.. DataFieldsOf(contract.Type, contract.Properties.Where(IsStoredDirectly).Select(GetterField.Of))];
    }

    public IReadOnlyList<FieldInfo> Fields { get; }

    /// <summary>Returns the fields of a type that hold data, except for ignored ones and those of the stored members.</summary>
    public static IEnumerable<FieldInfo> DataFieldsOf(Type type, IEnumerable<GetterField?> stored)
    {
        var ignored = MembersOf(type).Where(IsIgnored).Select(GetterField.Of)
            .Where(source => source is { IsReturned: true } or { IsCache: true } or { IsView: true });
        var known = stored.Concat(ignored).ToList();
        return FieldsOf(type).Where(one => IsData(one.FieldType) && !known.Exists(source => source!.Is(one)));
    }

    /// <summary>Returns the members of a type and of its base types, including private ones.</summary>
    public static IEnumerable<MemberInfo> MembersOf(Type? type) =>
        type is null ? [] : type.GetMembers(Declared).Concat(MembersOf(type.BaseType));

    public static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always }
        || member.IsDefined(typeof(NonSerializedAttribute));

    /// <summary>Compares two comparers by all their fields. Unlike in a value, delegates count.</summary>
    public static bool AreEqualComparers(object? comparer, object? other)
    {
        if (comparer is null || comparer.GetType() != other?.GetType()) return false;
        var compared = new HashSet<object>(ReferenceEqualityComparer.Instance) { comparer };
        return FieldsOf(comparer.GetType()).All(one => AreEqual(one.GetValue(comparer), one.GetValue(other), compared));
    }

    /// <summary>Returns one of these fields that differs between two objects of one type, or null.</summary>
    public static FieldInfo? FindUnequal(IReadOnlyList<FieldInfo> fields, object value, object copy)
    {
        if (fields.Count == 0) return null;
        var compared = new HashSet<object>(ReferenceEqualityComparer.Instance) { value };
        return fields.FirstOrDefault(one => !AreEqual(one.GetValue(value), one.GetValue(copy), compared));
    }

    /// <summary>Returns a field that differs between a value and the copy that was read back, or null.</summary>
    public FieldInfo? FindLost(object value, object copy)
    {
        if (FindUnequal(Fields, value, copy) is null) return null;

        // Writing the original has filled the caches of its getters.
        JsonSerializer.SerializeToUtf8Bytes(copy, _contract);
        return FindUnequal(Fields, value, copy);
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type type) => MembersOf(type).OfType<FieldInfo>();

    private static bool IsStoredDirectly(JsonPropertyInfo property) => MemberSetters.IsRestored(property)
        && GetterField.Of(property) is { IsReturned: true } source && source.Field.FieldType == property.PropertyType;

    /// <summary>Event handlers and locks are no part of a value.</summary>
    private static bool IsData(Type type) => !typeof(Delegate).IsAssignableFrom(type) && type != typeof(Lock);

    private static bool IsLazy(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Lazy<>);

    /// <summary>Does not compute the original's value, because the application may still change what it depends on.</summary>
    private static bool AreEqualLazies(object original, object copy, HashSet<object> compared)
    {
        var type = original.GetType();
        var value = type.GetProperty(nameof(Lazy<>.Value))!;
        if (type.GetProperty(nameof(Lazy<>.IsValueCreated))!.GetValue(original) is true)
            return AreEqual(value.GetValue(original), value.GetValue(copy), compared);
        var factory = FieldsOf(type).Single(one => typeof(Delegate).IsAssignableFrom(one.FieldType));
        return AreEqual(factory.GetValue(original), factory.GetValue(copy), compared);
    }

    private static bool AreEqual(object? original, object? copy, HashSet<object> compared)
    {
        if (ReferenceEquals(original, copy)) return true;
        if (original is null || copy is null) return false;
        if (original is string || original.GetType().IsPrimitive) return original.Equals(copy);
        if (original is Delegate code)
            return copy is Delegate twin && code.Method == twin.Method && AreEqual(code.Target, twin.Target, compared);
        if (original is Uri address) return address.OriginalString == (copy as Uri)?.OriginalString;

        // The framework's classes may have caches. The Equals of other types may compare only a part, such as an id.
        var type = original.GetType();
        if (type is { IsClass: true, IsGenericType: false } && TypeNames.IsOfFramework(type) && original.Equals(copy))
            return true;
        if (IsLazy(type)) return type == copy.GetType() && AreEqualLazies(original, copy, compared);
        var isCycle = !compared.Add(original);
        if (isCycle) return true;

        // A query may never end, or may call a database.
        var areEqual = original is IEnumerable items && copy is IEnumerable others && CollectionClass.Of(type).IsCounted
            ? HaveEqualItems(items, others, compared)
            : type == copy.GetType() && FieldsOf(type)
                .Where(one => IsData(one.FieldType) && !IsIgnored(one))
                .All(one => AreEqual(one.GetValue(original), one.GetValue(copy), compared));
        compared.Remove(original);
        return areEqual;
    }

    private static bool HaveEqualItems(IEnumerable original, IEnumerable copy, HashSet<object> compared)
    {
        if (!CollectionComparers.AreAlike(original, copy)) return false;
        var type = original.GetType();
        var own = CollectionClass.Of(type).Fields;
        if (own.Length > 0 && type != copy.GetType()) return false;
        if (!own.All(one => AreEqual(one.GetValue(original), one.GetValue(copy), compared))) return false;
        var items = original.Cast<object?>().ToList();
        var others = copy.Cast<object?>().ToList();
        return items.Count == others.Count && items.Zip(others).All(pair => AreEqual(pair.First, pair.Second, compared));
    }
}
