using Google.Protobuf;

namespace KvStore.Transport;

/// <summary>
/// Reads and writes individual fields of Akka.Remote's messages, whose classes are internal to Akka.Remote. The field numbers
/// come from its WireFormats.proto and ContainerFormats.proto.
/// </summary>
internal static class ProtobufFields
{
    /// <summary>Returns the last occurrence of a field, as protobuf specifies.</summary>
    /// <returns>Bytes for strings and messages, <see cref="ulong"/> for numbers, or null if the field is absent.</returns>
    /// <exception cref="InvalidProtocolBufferException">The input is not a protobuf message.</exception>
    public static object? Field(ByteString message, int number) => All(message, number).LastOrDefault();

    /// <summary>Returns all occurrences of a repeated field, in order.</summary>
    /// <inheritdoc cref="Field"/>
    public static IEnumerable<object> All(ByteString message, int number)
    {
        using var input = message.CreateCodedInput();
        var origin = input.Position;
        while (true)
        {
            var tag = input.ReadTag();
            if (tag == 0) break;
            object? value = WireFormat.GetTagFieldNumber(tag) != number ? null : WireFormat.GetTagWireType(tag) switch
            {
                WireFormat.WireType.LengthDelimited => Slice(message, input, origin),
                WireFormat.WireType.Varint => input.ReadUInt64(),
                WireFormat.WireType.Fixed64 => input.ReadFixed64(),
                _ => null,
            };
            if (value is null) input.SkipLastField();
            else yield return value;
        }
    }

    public static void Write(CodedOutputStream output, int number, ByteString value)
    {
        output.WriteTag(number, WireFormat.WireType.LengthDelimited);
        output.WriteBytes(value);
    }

    public static ByteString Message(Action<CodedOutputStream> write)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true)) write(output);
        return ByteString.CopyFrom(bytes.ToArray());
    }

    public static void Write(CodedOutputStream output, int number, string value) =>
        Write(output, number, ByteString.CopyFromUtf8(value));

    public static void Write(CodedOutputStream output, int number, int value)
    {
        output.WriteTag(number, WireFormat.WireType.Varint);
        output.WriteInt32(value);
    }

    public static void WriteFixed(CodedOutputStream output, int number, ulong value)
    {
        output.WriteTag(number, WireFormat.WireType.Fixed64);
        output.WriteFixed64(value);
    }

    /// <summary>Reads a length-delimited field without copying it.</summary>
    private static ByteString Slice(ByteString message, CodedInputStream input, long origin)
    {
        var start = (int)(input.Position - origin);
        input.SkipLastField();
        var field = message.Memory[start..(int)(input.Position - origin)];
        var lengthBytes = field.Span.IndexOfAnyInRange((byte)0, (byte)0x7F) + 1;
        return UnsafeByteOperations.UnsafeWrap(field[lengthBytes..]);
    }
}
