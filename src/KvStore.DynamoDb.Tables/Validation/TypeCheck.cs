using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Validation;

/// <summary>The first step of validation: every member has its JSON type. The messages are those of DynamoDB's parser.</summary>
internal static class TypeCheck
{
    private const string Parameterized = "sun.reflect.generics.reflectiveObjects.ParameterizedTypeImpl";
    private const string UnexpectedObject = "Start of structure or map found where not expected";

    /// <summary>The shapes of payloads, indexed by <see cref="AttributeType"/>.</summary>
    private static readonly Shape[] Payloads =
    [
        Shape.String, Shape.String, Shape.Blob, Shape.String, Shape.Boolean, Shape.Boolean, Shape.List(Shape.Blob),
        Shape.List(Shape.String), Shape.List(Shape.String), Shape.List(Shape.AttributeValue), Shape.Attributes,
    ];

    /// <exception cref="TableException">A member has the wrong type.</exception>
    public static void Run(Shape shape, JsonElement json) => Check(shape, json, isElement: false);

    private static void Check(Shape shape, JsonElement json, bool isElement)
    {
        switch (shape.Kind, json.ValueKind)
        {
            case (_, JsonValueKind.Null) or (ShapeKind.String, JsonValueKind.String):
            case (ShapeKind.Integer or ShapeKind.Long, JsonValueKind.Number):
            case (ShapeKind.Boolean, _) when json.AsBoolean() is not null:
                break;
            case (ShapeKind.Blob, JsonValueKind.String):
                CheckBase64(json.Utf8Text());
                break;
            case (ShapeKind.List, JsonValueKind.Array):
                foreach (var element in json.EnumerateArray()) Check(shape.Element!, element, isElement: true);
                break;
            case (ShapeKind.Map, JsonValueKind.Object):
                foreach (var entry in json.EnumerateObject()) Check(shape.Element!, entry.Value, isElement: true);
                break;
            case (ShapeKind.Structure, JsonValueKind.Object):
                foreach (var (name, member) in shape.Members)
                {
                    if (json.TryGetProperty(name, out var value)) Check(member, value, isElement: false);
                }
                break;
            case (ShapeKind.AttributeValue, JsonValueKind.Object):
                foreach (var property in json.EnumerateObject())
                {
                    if (JsonValueReader.TypeOf(property) is { } type)
                        Check(Payloads[(int)type], property.Value, isElement: false);
                }
                break;
            default:
                throw TableException.Serialization(Mismatch(shape, json, isElement));
        }
    }

    private static string Mismatch(Shape shape, JsonElement json, bool isElement) => (shape.Kind, json.ValueKind) switch
    {
        (_, JsonValueKind.Object) => UnexpectedObject,
        (ShapeKind.Map, JsonValueKind.Array) => $"Unrecognized collection type {shape.JavaType}",
        (ShapeKind.Blob, JsonValueKind.Array) => "Unrecognized collection type class java.nio.ByteBuffer",
        (_, JsonValueKind.Array) => $"Unrecognized collection type class {shape.JavaType}",
        (ShapeKind.List or ShapeKind.Map, _) when isElement =>
            $"class {Parameterized} cannot be cast to class java.lang.Class "
            + $"({Parameterized} and java.lang.Class are in module java.base of loader 'bootstrap')",
        (ShapeKind.Structure or ShapeKind.AttributeValue, _) when isElement => "Unexpected value type in payload",
        (ShapeKind.List or ShapeKind.Map or ShapeKind.Structure or ShapeKind.AttributeValue, _) => "Unexpected field type",
        (ShapeKind.Blob, _) => "only base-64-encoded strings are convertible to bytes",
        (ShapeKind.Boolean, JsonValueKind.String) => "Unexpected token received from parser",
        (_, JsonValueKind.Number) =>
            $"{(double.IsInteger(json.GetDouble()) ? "NUMBER" : "DECIMAL")}_VALUE cannot be converted to {shape.Kind}",
        _ => $"{json.ValueKind.ToString().ToUpperInvariant()}_VALUE cannot be converted to {shape.Kind}",
    };

    private static void CheckBase64(ReadOnlySpan<byte> text)
    {
        if (Base64.IsValid(text) && !text.ContainsAny(" \t\r\n"u8)) return;
        var length = Encoding.UTF8.GetCharCount(text);
        throw TableException.Serialization(length % 4 == 0
            ? "Invalid last non-pad Base64 character dectected"
            : $"Base64 encoded length is expected a multiple of 4 bytes but found: {length}");
    }
}
