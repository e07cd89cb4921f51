using System.Reflection;
using System.Runtime.CompilerServices;

namespace KvStore.Compatibility;

/// <summary>
/// The types of this repository that are exposed to programs: the entry points, and every type named by a public member, base
/// type or interface of an exposed type.
/// </summary>
internal static class ExposedTypes
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    public static IReadOnlyCollection<Type> From(IEnumerable<Type> beginnings)
    {
        var shown = new HashSet<Type>();
        var next = new Stack<Type>(beginnings);
        while (next.TryPop(out var type))
        {
            foreach (var named in Unfolded(type).Where(IsOurs).Where(shown.Add))
                foreach (var other in NamedBy(named)) next.Push(other);
        }
        return shown;
    }

    /// <summary>
    /// Returns the public and protected members that the type declares, except compiler-generated ones and those of every object.
    /// </summary>
    private static IEnumerable<MemberInfo> Members(Type type) =>
        type.GetMembers(Declared).Where(member => member switch
        {
            MethodBase { IsSpecialName: true } and not ConstructorInfo => false,
            MethodInfo method when method.GetBaseDefinition().DeclaringType == typeof(object) => false,
            MethodBase method => IsVisible(method) && !method.IsDefined(typeof(CompilerGeneratedAttribute)),
            PropertyInfo property => property.GetAccessors(nonPublic: true).Any(IsVisible) && property.Name != "EqualityContract",
            FieldInfo field => (field.IsPublic || field.IsFamily) && !field.IsSpecialName,
            _ => false,
        });

    private static IEnumerable<Type> NamedBy(Type type)
    {
        if (type.BaseType is { } @base) yield return @base;
        if (type.DeclaringType is { } outer) yield return outer;
        foreach (var other in type.GetInterfaces().Concat(type.GetNestedTypes())) yield return other;
        foreach (var member in Members(type))
        {
            if (member is FieldInfo field) yield return field.FieldType;
            if (member is PropertyInfo property) yield return property.PropertyType;
            if (member is MethodInfo method) yield return method.ReturnType;
            if (member is not MethodBase called) continue;
            foreach (var parameter in called.GetParameters()) yield return parameter.ParameterType;
        }
    }

    /// <summary>Returns the component types of a constructed generic, array or by-reference type.</summary>
    private static IEnumerable<Type> Unfolded(Type type) => type switch
    {
        { HasElementType: true } => Unfolded(type.GetElementType()!),
        { IsConstructedGenericType: true } =>
            type.GetGenericArguments().SelectMany(Unfolded).Append(type.GetGenericTypeDefinition()),
        _ => [type],
    };

    private static bool IsOurs(Type type) =>
        !type.IsGenericParameter && type.IsVisible
        && type.Assembly.GetName().Name!.StartsWith("KvStore.", StringComparison.Ordinal);

    private static bool IsVisible(MethodBase method) => method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly;
}
