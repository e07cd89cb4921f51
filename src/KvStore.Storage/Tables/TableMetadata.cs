using KvStore.Storage.Format;

namespace KvStore.Storage.Tables;

/// <summary>The data read when a table is opened: footer, properties, index root, filter and range tombstones.</summary>
internal sealed class TableMetadata
{
    public required RootIndex Index { get; init; }

    public required int IndexLevels { get; init; }

    public required TableProperties Properties { get; init; }

    public required IReadOnlyList<RangeTombstone> RangeTombstones { get; init; }

    public required TableFilter? Filter { get; init; }

    public static TableMetadata Read(TableFile file)
    {
        TableFooter footer = ReadFooter(file);
        TableProperties properties = ReadProperties(file, footer);
        RangeTombstone[] tombstones = footer.RangeTombstones.IsNone ? [] : ReadRanges(file, footer.RangeTombstones);
        TableFilter? filter = TableFilter.Read(file, footer.Filter);
        try
        {
            return new TableMetadata
            {
                Index = ReadIndex(file, footer.Index),
                IndexLevels = footer.IndexLevels,
                Properties = properties,
                RangeTombstones = tombstones,
                Filter = filter,
            };
        }
        catch
        {
            filter?.Dispose();
            throw;
        }
    }

    /// <summary>Reads the metadata of an open table again, because it may have changed on the disk.</summary>
    public static void Check(TableFile file)
    {
        TableMetadata again = Read(file);
        again.Index.Dispose();
        again.Filter?.Dispose();
    }

    public static TableProperties ReadProperties(TableFile file, TableFooter footer) =>
        ReadBlock(file, footer.Properties, TableProperties.Read, "properties");

    public static RootIndex ReadIndex(TableFile file, BlockLocation location) =>
        ReadBlock(file, location, block => RootIndex.Read(block, file.Length), "index");

    public static RangeTombstone[] ReadRanges(TableFile file, BlockLocation location) =>
        ReadBlock(file, location, ReadTombstones, "range tombstones");

    public static TableFooter ReadFooter(TableFile file)
    {
        if (file.Length < TableFormat.FooterSize)
            throw new UnsupportedFormatException(
                file.Path, "it is too short to be an SSTable (it is foreign, cut off or damaged)");
        Span<byte> footer = stackalloc byte[TableFormat.FooterSize];
        file.ReadExactly(file.Length - TableFormat.FooterSize, footer);
        return TableFooter.Read(footer, file.Path, file.Number, file.Length);
    }

    private static T ReadBlock<T>(TableFile file, BlockLocation location, Func<BlockView, T?> read, string name)
        where T : class
    {
        BlockPin pin = file.Read(location);
        try
        {
            return read(pin.View) ?? throw file.Damaged(location.Offset, $"the block of {name} is malformed");
        }
        finally
        {
            pin.Release();
        }
    }

    private static RangeTombstone[]? ReadTombstones(BlockView block)
    {
        var tombstones = new List<RangeTombstone>();
        var cursor = new BlockCursor();
        cursor.Reset(block);
        bool whole = cursor.SeekToFirst();
        for (; whole && cursor.Valid; whole = cursor.Next())
        {
            if (InternalKey.Kind(cursor.Key) != ValueKind.RangeDelete)
                return null;
            tombstones.Add(new RangeTombstone(
                InternalKey.UserKey(cursor.Key).ToArray(), cursor.Value.ToArray(), InternalKey.Sequence(cursor.Key)));
        }
        return whole ? [.. tombstones] : null;
    }
}
