using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>Names types and members in error messages, as they are written in C#. Pure.</summary>
internal static class TypeNames
{
    public static string Of(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(Of))}>"
        : type.Name;

    public static string Of(JsonPropertyInfo property) =>
        $"{Of(property.DeclaringType)}.{(property.AttributeProvider as MemberInfo)?.Name ?? property.Name}";

    /// <summary>The compiler names the field of a property or of a constructor's parameter &lt;NAME&gt;SUFFIX.</summary>
    public static string Of(MemberInfo member) => $"{Of(member.DeclaringType!)}.{member.Name.TrimStart('<').Split('>')[0]}";

    public static bool IsOfFramework(Type type) => $"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);
}
