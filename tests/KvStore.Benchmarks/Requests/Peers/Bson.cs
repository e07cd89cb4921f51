using System.Buffers.Binary;
using System.Text;

namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>As much of BSON as the commands to MongoDB need. Reading does not allocate.</summary>
internal static class Bson
{
    private const byte DoubleType = 1, StringType = 2, DocumentType = 3, ArrayType = 4, BinaryType = 5, ObjectIdType = 7;
    private const byte BooleanType = 8, DateType = 9, NullType = 10, Int32Type = 16, TimestampType = 17, Int64Type = 18;

    /// <summary>Encodes a document. A value is a string, an int, a bool, an encoded document, or an array of those.</summary>
    public static byte[] Document(params (string Name, object Value)[] fields)
    {
        List<byte> body = [];
        foreach (var (name, value) in fields)
        {
            var (type, bytes) = Encode(value);
            body.AddRange([type, .. Encoding.ASCII.GetBytes(name), 0, .. bytes]);
        }
        return [.. Int32(sizeof(int) + body.Count + 1), .. body, 0];
    }

    public static byte[] Int32(int value)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, value);
        return bytes;
    }

    /// <summary>Returns the encoded value of a field; empty if it is missing. An array's fields are its indexes.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> document, ReadOnlySpan<byte> name)
    {
        var rest = document.IsEmpty ? [] : document[sizeof(int)..^1];
        while (!rest.IsEmpty)
        {
            var nameEnd = rest.IndexOf((byte)0);
            var value = rest[(nameEnd + 1)..];
            var length = LengthOf(rest[0], value);
            if (rest[1..nameEnd].SequenceEqual(name)) return value[..length];
            rest = value[length..];
        }
        return [];
    }

    private static (byte Type, byte[] Bytes) Encode(object value) => value switch
    {
        string text => (StringType, [.. Int32(text.Length + 1), .. Encoding.ASCII.GetBytes(text), 0]),
        int number => (Int32Type, Int32(number)),
        bool flag => (BooleanType, [Convert.ToByte(flag)]),
        byte[] document => (DocumentType, document),
        object[] items => (ArrayType, Document([.. items.Select((item, index) => ($"{index}", item))])),
        _ => throw new ArgumentException($"A {value.GetType().Name} cannot be encoded.", nameof(value)),
    };

    private static int LengthOf(byte type, ReadOnlySpan<byte> value) => type switch
    {
        NullType => 0,
        BooleanType => 1,
        Int32Type => 4,
        DoubleType or DateType or TimestampType or Int64Type => 8,
        ObjectIdType => 12,
        DocumentType or ArrayType => BinaryPrimitives.ReadInt32LittleEndian(value),
        StringType => BinaryPrimitives.ReadInt32LittleEndian(value) + sizeof(int),
        BinaryType => BinaryPrimitives.ReadInt32LittleEndian(value) + sizeof(int) + 1,
        _ => throw new IOException($"MongoDB sent a value of the unexpected type {type}."),
    };
}
