using KvStore.Core.Causality;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>
/// The stored form of values, and DynamoDB's size rule. With <c>bytes</c> for a varint length and that many bytes, a map's entry
/// is <c>bytes(name) type bytes(payload)</c>, a list's element <c>type bytes(payload)</c>, and a set's member
/// <c>bytes(payload)</c>.
/// </summary>
internal static class ValueEncoding
{
    private const int MaxLevels = ItemLimits.NestingLevels;
    private const int ContainerOverhead = 3;

    /// <summary>Returns the type of a set's members.</summary>
    public static AttributeType MemberType(AttributeType set) =>
        set == AttributeType.SS ? AttributeType.S : set == AttributeType.NS ? AttributeType.N : AttributeType.B;

    /// <summary>Returns a value's size; negative if it is malformed, or has more levels of lists and maps than given.</summary>
    public static int Measure(AttributeType type, ReadOnlySpan<byte> payload, int levels = MaxLevels) => type switch
    {
        AttributeType.S or AttributeType.B => payload.Length,
        AttributeType.N => DecimalNumber.Measure(payload),
        AttributeType.BOOL => payload is [0 or 1] ? 1 : -1,
        AttributeType.NULL => payload.IsEmpty ? 1 : -1,
        AttributeType.SS or AttributeType.NS or AttributeType.BS => MeasureEntries(type, payload, 0, 0, 0),
        AttributeType.L or AttributeType.M when levels > 0 => MeasureEntries(type, payload, levels - 1, ContainerOverhead, 1),
        _ => -1,
    };

    /// <summary>Returns the size of an item's attributes, which unlike a map's entries have no overhead.</summary>
    public static int MeasureItem(ReadOnlySpan<byte> attributes) => MeasureEntries(AttributeType.M, attributes, MaxLevels, 0, 0);

    public static bool TryReadEntry(
        AttributeType container, ReadOnlySpan<byte> bytes, ref int offset, out Range name, out AttributeType type,
        out Range payload)
    {
        name = default;
        type = MemberType(container);
        payload = default;
        if (container == AttributeType.M && !TryReadBytes(bytes, ref offset, out name)) return false;
        if (container is AttributeType.M or AttributeType.L)
        {
            if (offset == bytes.Length) return false;
            type = (AttributeType)bytes[offset++];
        }
        return TryReadBytes(bytes, ref offset, out payload);
    }

    /// <summary>A hash for collections in memory. It differs between processes.</summary>
    public static int Hash(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }

    private static int MeasureEntries(AttributeType container, ReadOnlySpan<byte> bytes, int levels, int size, int entryOverhead)
    {
        for (var offset = 0; offset < bytes.Length;)
        {
            if (!TryReadEntry(container, bytes, ref offset, out var name, out var type, out var payload)) return -1;
            var valueSize = Measure(type, bytes[payload], levels);
            if (valueSize < 0) return -1;
            size += bytes[name].Length + valueSize + entryOverhead;
        }
        return size;
    }

    private static bool TryReadBytes(ReadOnlySpan<byte> bytes, ref int offset, out Range range)
    {
        var rest = bytes[offset..];
        range = default;
        if (!ClockCodec.TryReadVarint(ref rest, out var length) || length > (ulong)rest.Length) return false;
        var start = bytes.Length - rest.Length;
        offset = start + (int)length;
        range = start..offset;
        return true;
    }
}
