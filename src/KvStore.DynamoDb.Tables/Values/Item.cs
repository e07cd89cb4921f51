using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>
/// An item, a key or any other set of named attributes: an immutable view of its stored form, which is its size as a varint,
/// followed by the entries of a map (<see cref="ValueEncoding"/>).
/// </summary>
internal sealed class Item
{
    public static readonly Item Empty = FromAttributes([]);

    private readonly int _headerBytes;

    private Item(ReadOnlyMemory<byte> bytes, int headerBytes, int size)
    {
        Bytes = bytes;
        _headerBytes = headerBytes;
        Size = size;
    }

    /// <summary>The stored form.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The size by DynamoDB's rule, which limits and consumed capacity refer to.</summary>
    public int Size { get; }

    /// <summary>The attributes, as a map.</summary>
    public AttributeValue Attributes => new(AttributeType.M, Bytes[_headerBytes..]);

    /// <summary>Wraps the <see cref="Bytes"/> of an item. They are not copied, and only the size is read.</summary>
    public static Item FromStored(ReadOnlyMemory<byte> bytes)
    {
        var rest = bytes.Span;
        Invariant.Check(ClockCodec.TryReadVarint(ref rest, out var size), "a stored item begins with its size");
        return new Item(bytes, bytes.Length - rest.Length, (int)size);
    }

    /// <summary>Copies the encoded entries of a map.</summary>
    /// <exception cref="TableException">A value is nested too deeply.</exception>
    public static Item FromAttributes(ReadOnlySpan<byte> attributes)
    {
        var size = ValueEncoding.MeasureItem(attributes);
        if (size < 0) throw TableException.NestedTooDeeply();
        Span<byte> header = stackalloc byte[ClockCodec.MaxVarint];
        header = header[..ClockCodec.WriteVarint(header, (ulong)size)];
        byte[] bytes = [.. header, .. attributes];
        return new Item(bytes, header.Length, size);
    }

    /// <summary>Reads a field that holds an item's <see cref="Bytes"/>, and checks their structure.</summary>
    public static Item Read(ref FieldReader reader) => Checked(reader.Bytes(), ref reader);

    public static Item? ReadOptional(ref FieldReader reader) =>
        reader.Bytes() is { IsEmpty: false } bytes ? Checked(bytes, ref reader) : null;

    public static void WriteOptional(FieldBuffer fields, Item? item) => fields.Bytes(item is null ? [] : item.Bytes.Span);

    public static bool AreEqual(Item? one, Item? other) =>
        one is null ? other is null : other is not null && one.Bytes.Span.SequenceEqual(other.Bytes.Span);

    public AttributeValue? Find(ReadOnlySpan<byte> name) => Attributes.Find(name);

    /// <summary>Returns the item with only the attributes of these UTF-8 names.</summary>
    public Item Only(IReadOnlyList<ReadOnlyMemory<byte>> names)
    {
        using var writer = new ValueWriter();
        foreach (var (name, value) in Attributes.Entries)
        {
            for (var i = 0; i < names.Count; i++)
            {
                if (!names[i].Span.SequenceEqual(name.Span)) continue;
                writer.Entry(name.Span, value);
                break;
            }
        }
        return FromAttributes(writer.Written);
    }

    /// <summary>The item as DynamoDB's JSON.</summary>
    public override string ToString() => ItemJson.ToText(this);

    private static Item Checked(ReadOnlyMemory<byte> bytes, ref FieldReader reader)
    {
        var rest = bytes.Span;
        var isValid = ClockCodec.TryReadVarint(ref rest, out var size) && size <= int.MaxValue
            && ValueEncoding.MeasureItem(rest) == (int)size;
        return reader.Require(isValid) ? FromStored(bytes) : Empty;
    }
}
