using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// The fields of a type that no stored member returns directly. Such a field may be set by a constructor or a setter, or may be
/// lost. Only a value shows which, so it is read back and compared before it is written. Immutable.
/// </summary>
internal sealed class HiddenState
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly JsonTypeInfo _contract;

    public HiddenState(JsonTypeInfo contract)
    {
        _contract = contract;
        var stored = contract.Properties.Where(IsStoredDirectly).Select(GetterField.Of);
        var ignored = MembersOf(contract.Type).Where(IsIgnored).Select(GetterField.Of)
            .Where(source => source is { IsReturned: true } or { IsCache: true });
        var known = stored.Concat(ignored).ToList();
        Fields = [.. FieldsOf(contract.Type).Where(one => IsData(one.FieldType) && !known.Exists(source => source!.Is(one)))];
    }

    public IReadOnlyList<FieldInfo> Fields { get; }

    /// <summary>Returns the members of a type and of its base types, including private ones.</summary>
    public static IEnumerable<MemberInfo> MembersOf(Type? type) =>
        type is null ? [] : type.GetMembers(Declared).Concat(MembersOf(type.BaseType));

    public static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always }
        || member.IsDefined(typeof(NonSerializedAttribute));

    /// <summary>Returns a field that differs after the value has been written and read, or null.</summary>
    public FieldInfo? FindLost(object value)
    {
        if (Fields.Count == 0) return null;
        var copy = JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, _contract), _contract);

        // Writing the original has filled the caches of its getters.
        JsonSerializer.SerializeToUtf8Bytes(copy, _contract);
        var compared = new HashSet<object>(ReferenceEqualityComparer.Instance) { value };
        return Fields.FirstOrDefault(one => !AreEqual(one.GetValue(value), one.GetValue(copy), compared));
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type type) => MembersOf(type).OfType<FieldInfo>();

    private static bool IsStoredDirectly(JsonPropertyInfo property) => MemberSetters.IsRestored(property)
        && GetterField.Of(property) is { IsReturned: true } source && source.Field.FieldType == property.PropertyType;

    /// <summary>Event handlers, locks and lazily computed values are no part of a value.</summary>
    private static bool IsData(Type type) => !typeof(Delegate).IsAssignableFrom(type) && type != typeof(Lock)
        && !(type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Lazy<>));

    private static bool AreEqual(object? original, object? copy, HashSet<object> compared)
    {
        if (Equals(original, copy)) return true;
        if (original is null || copy is null || original is string || original.GetType().IsPrimitive) return false;
        var isCycle = !compared.Add(original);
        if (isCycle) return true;
        var areEqual = original is IEnumerable items && copy is IEnumerable others
            ? HaveEqualItems(items, others, compared)
            : original.GetType() == copy.GetType() && FieldsOf(original.GetType())
                .Where(one => IsData(one.FieldType) && !IsIgnored(one))
                .All(one => AreEqual(one.GetValue(original), one.GetValue(copy), compared));
        compared.Remove(original);
        return areEqual;
    }

    private static bool HaveEqualItems(IEnumerable original, IEnumerable copy, HashSet<object> compared)
    {
        var items = original.Cast<object?>().ToList();
        var others = copy.Cast<object?>().ToList();
        return items.Count == others.Count && items.Zip(others).All(pair => AreEqual(pair.First, pair.Second, compared));
    }
}
