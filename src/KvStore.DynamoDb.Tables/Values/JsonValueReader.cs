using System.Buffers.Text;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>
/// Encodes JSON values that have passed their <see cref="Shape"/>, and throws a <see cref="TableException"/> for an invalid one.
/// </summary>
internal static class JsonValueReader
{
    private const string ExactlyOne = "must contain exactly one of the supported datatypes";
    private const int FewNames = 64;

    public static Item ReadItem(JsonElement attributes)
    {
        using var writer = new ValueWriter();
        if (attributes.ValueKind == JsonValueKind.Object) WriteMap(writer, attributes);
        return Item.FromAttributes(writer.Written);
    }

    public static AttributeValue ReadValue(JsonElement json)
    {
        using var writer = new ValueWriter();
        WriteValue(writer, json);
        var elements = writer.ToValue(AttributeType.L).Entries;
        elements.MoveNext();
        return elements.Current.Value.Size >= 0 ? elements.Current.Value : throw TableException.NestedTooDeeply();
    }

    /// <summary>Returns the type that a property of an attribute value names; null for any other property.</summary>
    public static AttributeType? TypeOf(JsonProperty property) => property.Utf8Name() switch
    {
        [(byte)'S'] => AttributeType.S,
        [(byte)'N'] => AttributeType.N,
        [(byte)'B'] => AttributeType.B,
        [(byte)'M'] => AttributeType.M,
        [(byte)'L'] => AttributeType.L,
        [(byte)'S', (byte)'S'] => AttributeType.SS,
        [(byte)'N', (byte)'S'] => AttributeType.NS,
        [(byte)'B', (byte)'S'] => AttributeType.BS,
        [(byte)'B', (byte)'O', (byte)'O', (byte)'L'] => AttributeType.BOOL,
        [(byte)'N', (byte)'U', (byte)'L', (byte)'L'] => AttributeType.NULL,
        _ => null,
    };

    /// <summary>Returns the UTF-8 name of an attribute or of a map's entry, if its length is valid.</summary>
    public static ReadOnlySpan<byte> CheckName(ReadOnlySpan<byte> name) => name.Length switch
    {
        0 => throw TableException.InvalidParameter("Empty attribute name"),
        > ItemLimits.AttributeNameBytes => throw TableException.InvalidParameter(
            $"Attribute name is too large, must be less than {ItemLimits.AttributeNameBytes + 1} bytes"),
        _ => name,
    };

    private static void WriteValue(ValueWriter writer, JsonElement json)
    {
        var types = 0;
        if (json.ValueKind == JsonValueKind.Object)
        {
            foreach (var property in json.EnumerateObject())
            {
                if (property.Value.ValueKind == JsonValueKind.Null || TypeOf(property) is not { } type) continue;
                writer.Type(type);
                WritePayload(writer, type, property.Value);
                types++;
            }
        }
        if (types == 0) throw Empty();
        if (types > 1) throw MoreThanOneType();
    }

    public static TableException MoreThanOneType() =>
        TableException.Validation($"Supplied AttributeValue has more than one datatypes set, {ExactlyOne}");

    private static TableException Empty() => TableException.Validation($"Supplied AttributeValue is empty, {ExactlyOne}");

    private static void WritePayload(ValueWriter writer, AttributeType type, JsonElement json)
    {
        if (type == AttributeType.S)
        {
            writer.Bytes(json.Utf8Text());
            return;
        }
        var start = writer.BeginPayload();
        switch (type)
        {
            case AttributeType.N:
                writer.Length += DecimalNumber.Parse(json.Utf8Text(), writer.Reserve(DecimalNumber.MaxEncodedBytes));
                break;
            case AttributeType.B:
                var text = json.Utf8Text();
                Base64.DecodeFromUtf8(text, writer.Reserve(text.Length), out _, out var written);
                writer.Length += written;
                break;
            case AttributeType.BOOL:
                writer.Raw([json.AsBoolean() == true ? (byte)1 : (byte)0]);
                break;
            case AttributeType.NULL:
                if (json.AsBoolean() == true) break;
                throw TableException.InvalidParameter("Null attribute value types must have the value of true");
            case AttributeType.L:
                foreach (var element in json.EnumerateArray()) WriteValue(writer, element);
                break;
            case AttributeType.M:
                WriteMap(writer, json);
                break;
            default:
                WriteSet(writer, type, json);
                break;
        }
        writer.EndPayload(start);
    }

    private static void WriteMap(ValueWriter writer, JsonElement json)
    {
        if (MayRepeatNames(json))
        {
            foreach (var (name, value) in json.Entries())
            {
                writer.Bytes(CheckName(AttributeValue.Of(name).Payload.Span));
                WriteValue(writer, value);
            }
            return;
        }
        foreach (var property in json.EnumerateObject())
        {
            writer.Bytes(CheckName(property.Utf8Name()));
            WriteValue(writer, property.Value);
        }
    }

    /// <summary>Rules out repeated names in a small object without allocating.</summary>
    private static bool MayRepeatNames(JsonElement json)
    {
        Span<int> hashes = stackalloc int[FewNames];
        var count = 0;
        foreach (var property in json.EnumerateObject())
        {
            var hash = ValueEncoding.Hash(property.Utf8Name());
            if (count == FewNames || hashes[..count].Contains(hash)) return true;
            hashes[count++] = hash;
        }
        return false;
    }

    private static void WriteSet(ValueWriter writer, AttributeType type, JsonElement json)
    {
        if (json.GetArrayLength() == 0)
        {
            throw TableException.InvalidParameter(type switch
            {
                AttributeType.SS => "An string set  may not be empty",
                AttributeType.NS => "An number set  may not be empty",
                _ => "Binary sets should not be empty",
            });
        }
        var start = writer.Length;
        foreach (var member in json.EnumerateArray())
        {
            if (member.ValueKind == JsonValueKind.Null) throw Empty();
            WritePayload(writer, ValueEncoding.MemberType(type), member);
        }
        if (new AttributeValue(type, writer.Written[start..].ToArray()).Members().Count == json.GetArrayLength()) return;
        throw type switch
        {
            AttributeType.SS => TableException.InvalidParameter($"Input collection {json.Describe()} contains duplicates."),
            AttributeType.NS => TableException.Validation("Input collection contains duplicates"),
            _ => TableException.InvalidParameter($"Input collection {json.Describe()}of type BS contains duplicates."),
        };
    }
}
