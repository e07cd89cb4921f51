using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Restoring;

/// <summary>Items of a backup for one table, which is created if it does not exist. Idempotent.</summary>
internal sealed record ItemBatch(TableDefinition Table, ItemBatchMode Mode, IReadOnlyList<Item> Items)
{
    public const int MaxItems = 128;

    /// <summary>A batch takes no further item once its items have this size.</summary>
    public const int FullBytes = 1 << 20;

    /// <summary>Returns null if the bytes are malformed, or an item does not fit the table.</summary>
    public static ItemBatch? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var table = DefinitionCodec.Read(ref reader);
        var mode = (ItemBatchMode)reader.Count((int)ItemBatchMode.Finish);
        var items = new Item[reader.Count(MaxItems)];
        for (var i = 0; i < items.Length; i++) items[i] = Item.Read(ref reader);
        var fit = Array.TrueForAll(items, item => item.Size <= ItemLimits.ItemBytes && table.Key.KeyOf(item) is not null);
        return reader.IsDone && fit ? new ItemBatch(table, mode, items) : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        DefinitionCodec.Write(fields, Table);
        fields.Count((int)Mode);
        fields.Count(Items.Count);
        foreach (var item in Items) fields.Bytes(item.Bytes.Span);
        return fields.Written;
    }
}

/// <summary>The values are part of the wire format.</summary>
internal enum ItemBatchMode
{
    /// <summary>Changes nothing, and fails if the table cannot be restored.</summary>
    Check = 0,

    /// <summary>Keeps the items that exist.</summary>
    Keep = 1,
    Replace = 2,

    /// <summary>Activates a table that was created as <see cref="TableStatus.Creating"/>. From cluster version 7.</summary>
    Finish = 3,
}
