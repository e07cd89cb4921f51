using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Streams;

/// <summary>One change of an item.</summary>
/// <param name="Kind">What has happened.</param>
/// <param name="View">The view type of its stream.</param>
/// <param name="Time">The time of the change, in milliseconds since 1970 (UTC).</param>
/// <param name="Keys">The item's key attributes.</param>
/// <param name="OldImage">Null if the item did not exist, or the view omits it.</param>
/// <param name="NewImage">Null if the item was removed, or the view omits it.</param>
internal sealed record StreamRecord(RecordKind Kind, StreamView View, long Time, Item Keys, Item? OldImage, Item? NewImage)
{
    public int Size => Keys.Size + (OldImage?.Size ?? 0) + (NewImage?.Size ?? 0);

    public static StreamRecord Of(TableDefinition table, long time, Item? before, Item? after, bool isExpiry)
    {
        var view = table.Stream!.View;
        var removal = isExpiry ? RecordKind.Expire : RecordKind.Remove;
        return new StreamRecord(
            before is null ? RecordKind.Insert : after is null ? removal : RecordKind.Modify,
            view, time, (after ?? before!).Only([.. table.Key.Parts.Select(part => part.Attribute.Utf8Name)]),
            view is StreamView.OldImage or StreamView.NewAndOldImages ? before : null,
            view is StreamView.NewImage or StreamView.NewAndOldImages ? after : null);
    }

    public static StreamRecord Read(ref FieldReader reader) => new(
        (RecordKind)reader.Count((int)RecordKind.Expire), (StreamView)reader.Count((int)StreamView.NewAndOldImages),
        reader.Time(), Item.Read(ref reader), Item.ReadOptional(ref reader), Item.ReadOptional(ref reader));

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Count((int)Kind);
        fields.Count((int)View);
        fields.Count(Time);
        fields.Bytes(Keys.Bytes.Span);
        Item.WriteOptional(fields, OldImage);
        Item.WriteOptional(fields, NewImage);
        return fields.Written;
    }
}

/// <summary>The values are part of the stored format.</summary>
internal enum RecordKind : byte
{
    Insert = 0,
    Modify = 1,
    Remove = 2,

    /// <summary>A removal by the time to live.</summary>
    Expire = 3,
}
