using System.Buffers.Binary;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// The field with which a property's getter begins. It is taken from the getter's code, because a similar name does not show that
/// a property returns a field unchanged. Immutable.
/// </summary>
/// <param name="Field">The field.</param>
/// <param name="IsReturned">Whether the getter does nothing but return it, as that of an auto-property does.</param>
/// <param name="IsCache">Whether the getter has the form <c>field ??= ...</c>.</param>
internal sealed record GetterField(FieldInfo Field, bool IsReturned, bool IsCache)
{
    private const byte Nop = 0x00, LoadThis = 0x02, LoadLocal = 0x06, StoreLocal = 0x0A, Duplicate = 0x25, Return = 0x2A,
        Branch = 0x2B, LoadField = 0x7B, StoreField = 0x7D, CallVirtual = 0x6F, Call = 0x28;

    /// <summary>Whether the getter has the form <c>field.AsReadOnly()</c>.</summary>
    public bool IsView { get; private init; }

    public static GetterField? Of(JsonPropertyInfo property) => Of(property.AttributeProvider as MemberInfo);

    /// <summary>A field stands for itself. Returns null if a getter begins with anything else.</summary>
    public static GetterField? Of(MemberInfo? member)
    {
        if (member is FieldInfo itself) return new GetterField(itself, IsReturned: true, IsCache: false);
        ReadOnlySpan<byte> code = (member as PropertyInfo)?.GetMethod?.GetMethodBody()?.GetILAsByteArray();
        if (code.TrimStart(Nop) is not [LoadThis, LoadField, .. var operand]) return null;
        var token = BinaryPrimitives.ReadInt32LittleEndian(operand);
        var found = member!.Module.ResolveField(token, member.DeclaringType!.GenericTypeArguments, genericMethodArguments: null)!;
        var rest = operand[sizeof(int)..];

        // The operators ?? and ?. begin as ??= does, but do not assign the field.
        ReadOnlySpan<byte> assignment = [StoreField, .. operand[..sizeof(int)]];
        var isCache = rest is [Duplicate, ..] && rest.IndexOf(assignment) >= 0;
        return new GetterField(found, IsReturn(rest), isCache) { IsView = ReturnsView(member, rest) };
    }

    /// <summary>Reflection returns different objects for one field, depending on the type through which it was found.</summary>
    public bool Is(FieldInfo other) => Field.HasSameMetadataDefinitionAs(other);

    /// <summary>A debug build returns from a block through a local variable.</summary>
    private static bool IsReturn(ReadOnlySpan<byte> code) => code is [Return] or [StoreLocal, Branch, 0, LoadLocal, Return];

    private static bool ReturnsView(MemberInfo member, ReadOnlySpan<byte> code)
    {
        if (code is not [Call or CallVirtual, .. var operand] || !IsReturn(operand[sizeof(int)..])) return false;
        var token = BinaryPrimitives.ReadInt32LittleEndian(operand);
        var called = member.Module.ResolveMethod(token, member.DeclaringType!.GenericTypeArguments, genericMethodArguments: null);
        return called?.Name == nameof(List<>.AsReadOnly);
    }
}
